# Build this image in the folder that contains the tarball from `npm pack`:
#   docker build --tag samsa --file docs/deploy/Dockerfile .
FROM node:26-slim

COPY samsa-*.tgz /tmp/samsa.tgz
# One start creates the code cache, which the image's user may not write.
# The directories are those of Kafka's images, so that existing volume mounts keep working.
RUN npm install --global /tmp/samsa.tgz \
  && npm cache clean --force \
  && samsa up --nodes 1 --port 0 --dir /tmp/warm-up --timeout 120 \
  && samsa down --wipe --dir /tmp/warm-up \
  && install -d -o 1000 -g 1000 /var/lib/kafka /var/lib/kafka/data /bitnami/kafka /bitnami/kafka/data

USER 1000:1000
VOLUME /var/lib/kafka/data
EXPOSE 9092
ENV KAFKA_SAMSA_HTTP_LISTENER=http://127.0.0.1:8080
HEALTHCHECK --interval=10s --start-period=60s \
  CMD ["node", "-e", "fetch('http://127.0.0.1:8080/ready').then(({ ok }) => process.exit(ok ? 0 : 1))"]
ENTRYPOINT ["samsa", "node", "start", "--kafka-env"]
