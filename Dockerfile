# docker build -t rmqctl . && docker run --rm -e RMQCTL_URL -e RMQCTL_USERNAME -e RMQCTL_PASSWORD rmqctl list_queues
FROM node:26-slim AS build
WORKDIR /rmqctl
COPY . .
RUN npm ci && npm pack --pack-destination /tmp

FROM node:26-slim
COPY --from=build /tmp/rmqctl-*.tgz /tmp/rmqctl.tgz
RUN npm install --global /tmp/rmqctl.tgz && rm -r /tmp/rmqctl.tgz ~/.npm
USER node
ENTRYPOINT ["rmqctl"]
