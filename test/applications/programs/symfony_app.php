<?php
// A Symfony Messenger application. ../frameworks.ts describes its arguments and output.

require 'Symfony/Component/EventDispatcher/autoload.php';
require 'Symfony/Component/Messenger/autoload.php';
require 'Symfony/Component/Messenger/Bridge/Amqp/autoload.php';
require 'Symfony/Contracts/Service/autoload.php';

use Psr\Container\ContainerInterface;
use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger\Bridge\Amqp\Transport\{AmqpTransport, Connection};
use Symfony\Component\Messenger\EventListener\SendFailedMessageForRetryListener;
use Symfony\Component\Messenger\Exception\UnrecoverableMessageHandlingException;
use Symfony\Component\Messenger\Middleware\{MiddlewareInterface, StackInterface};
use Symfony\Component\Messenger\Retry\MultiplierRetryStrategy;
use Symfony\Component\Messenger\Stamp\{DelayStamp, RedeliveryStamp};
use Symfony\Component\Messenger\{Envelope, MessageBus, Worker};
use Symfony\Contracts\Service\ServiceLocatorTrait;

class Locator implements ContainerInterface
{
    use ServiceLocatorTrait;
}

/** A middleware instead of a handler, which would not see the retry count. */
class RunTask implements MiddlewareInterface
{
    public function __construct(private bool $isRepaired)
    {
    }

    public function handle(Envelope $envelope, StackInterface $stack): Envelope
    {
        $task = $envelope->getMessage();
        if ($task->kind === 'fail' && !$this->isRepaired) {
            throw new UnrecoverableMessageHandlingException('failed');
        }
        if ($task->kind !== 'succeed' && RedeliveryStamp::getRetryCountFromEnvelope($envelope) < 2) {
            throw new RuntimeException('try again');
        }
        echo "done $task->id\n";

        return $envelope;
    }
}

[$role, $settings] = [$argv[1], json_decode($argv[2])];
$transport = new AmqpTransport(Connection::fromDsn("$settings->url/messages", ['confirm_timeout' => 60]));

if ($role === 'work') {
    $events = new EventDispatcher();
    $events->addSubscriber(new SendFailedMessageForRetryListener(
        new Locator(['async' => fn () => $transport]),
        new Locator(['async' => fn () => new MultiplierRetryStrategy(3, $settings->retrySeconds * 1000)]),
    ));
    $transport->setup();
    echo "ready\n";
    (new Worker(['async' => $transport], new MessageBus([new RunTask($settings->isRepaired)]), $events))->run();
} else {
    foreach ($settings->tasks as $task) {
        $stamps = $task->kind === 'delay' ? [new DelayStamp($settings->delaySeconds * 1000)] : [];
        $transport->send(new Envelope($task, $stamps));
        echo "sent $task->id\n";
    }
}
