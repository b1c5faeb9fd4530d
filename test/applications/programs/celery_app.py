"""A Celery application. ../frameworks.ts describes its arguments and output."""

import json
import os
import sys

from celery import Celery
from celery.exceptions import Reject
from celery.signals import worker_ready

role, settings = sys.argv[1], json.loads(sys.argv[2])

app = Celery("tasks", broker=settings["url"])
app.conf.update(
    broker_transport_options={"confirm_publish": True},
    # Only an unacknowledged task can be rejected.
    task_acks_late=True,
    # RabbitMQ 4.3 refuses transient queues that are not exclusive.
    control_queue_exclusive=True,
    event_queue_exclusive=True,
    **settings.get("config", {}),
)


def report(event, task_id=""):
    # The worker redirects sys.stdout to its log.
    os.write(1, f"{event} {task_id}\n".encode())


@worker_ready.connect
def report_ready(**_):
    report("ready")


@app.task(bind=True, name="run")
def run(self, task_id, kind):
    if kind == "fail" and not settings["isRepaired"]:
        raise Reject("failed", requeue=False)
    if kind != "succeed" and self.request.retries < 2:
        raise self.retry(countdown=self.request.retries * settings["retrySeconds"])
    report("done", task_id)


if role == "work":
    app.worker_main(["--quiet", "worker", "--concurrency=1"])
else:
    for task in settings["tasks"]:
        countdown = settings["delaySeconds"] if task["kind"] == "delay" else None
        run.apply_async((task["id"], task["kind"]), countdown=countdown)
        report("sent", task["id"])
