# Container image of Cairn: a Java runtime with the required modules, the distribution, and a class cache that is
# created at build time.
#
#   ./mvnw -q -B package -pl deploy -am -DskipTests
#   docker build -f deploy/container/Dockerfile -t cairn-etcd .
#   docker run --rm -p 2379:2379 -v etcd-data:/var/lib/etcd cairn-etcd \
#       --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://127.0.0.1:2379
#
# README.md in this directory describes how to replace etcd's image. Stop the container with SIGTERM, as docker stop
# does; its exit code is then 0, as with etcd.

FROM eclipse-temurin:25-jdk AS runtime
RUN jlink --strip-debug --no-header-files --no-man-pages --compress zip-6 --output /opt/java --add-modules \
    java.base,java.logging,java.management,java.naming,java.xml,jdk.attach,jdk.crypto.ec,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.management.jfr,jdk.naming.dns,jdk.net,jdk.unsupported \
    # The start script chooses the libraries in machine code by these lines, which jlink leaves out.
    && grep -E '^(OS_ARCH|OS_NAME|LIBC)=' "$JAVA_HOME/release" >>/opt/java/release

FROM debian:trixie-slim
# "." where the image is built from an unpacked distribution.
ARG DISTRIBUTION=deploy/target/dist/cairn-*
COPY --from=runtime /opt/java /opt/java
COPY ${DISTRIBUTION}/ /opt/cairn/

# The name of the cache depends on the modification times of the jars. Image layers store whole seconds, so fractions
# are removed before the cache is created.
ENV CAIRN_JAVA_HOME=/opt/java \
    CAIRN_CACHE=/opt/cairn/cache \
    CAIRN_GC=serial
RUN find /opt/cairn /opt/java -exec touch -h -d '2026-01-01T00:00:00Z' {} + \
    && CAIRN_PREPARE=yes /opt/cairn/bin/etcd \
    && test -n "$(find /opt/cairn/cache -name 'classes-*')" \
    && test -z "$(find /opt/cairn/cache -name '*.failed')" \
    && ln -s /opt/cairn/deploy/container/etcd /opt/cairn/bin/etcdutl /usr/local/bin/ \
    && install -d -o 65532 -g 65532 -m 0700 /var/lib/etcd

USER 65532:65532
WORKDIR /var/lib/etcd
VOLUME /var/lib/etcd
EXPOSE 2379 2380

# The check uses bash, because the image has no curl. With TLS on the client port, set a metrics URL without TLS and its
# address here: -e HEALTH_ADDRESS=127.0.0.1/2381
ENV HEALTH_ADDRESS=127.0.0.1/2379
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 \
    CMD ["bash", "-c", "exec 3<>/dev/tcp/$HEALTH_ADDRESS && printf 'GET /health HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && grep -q '\"health\":\"true\"' <&3"]

ENTRYPOINT ["/opt/cairn/deploy/container/entrypoint"]
