# The image of the hub, for all roles and for runners. Build it in the root of the repository:
#
#   docker build --file deploy/Dockerfile --tag mcphub .

# Scans and runners start servers with the Node.js and the Python of the image.
ARG BASE=node:24-trixie-slim
ARG GO=golang:1.26

# With prebuilt, the programs come from `make dist` or `make linux-hub` instead.
ARG PROGRAM=source

FROM --platform=$BUILDPLATFORM ${GO} AS source
ARG TARGETARCH
ARG VERSION
ARG COMMIT
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    make linux-hub ARCH="$TARGETARCH" VERSION="$VERSION" COMMIT="$COMMIT" && \
    cp "bin/dist/linux_$TARGETARCH/mcphub" "bin/dist/linux_$TARGETARCH/mcpm" /

FROM scratch AS prebuilt
ARG TARGETARCH
COPY bin/dist/linux_${TARGETARCH}/mcphub bin/dist/linux_${TARGETARCH}/mcpm /

#checkov:skip=CKV_DOCKER_7:This is the name of a stage.
FROM ${PROGRAM} AS program

FROM ${BASE}
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates git python3 python3-venv tini yara && \
    rm -rf /var/lib/apt/lists/* && \
    groupadd --gid 65532 mcphub && useradd --no-log-init --uid 65532 --gid 65532 --home-dir /data --shell /usr/sbin/nologin mcphub && \
    install -d -m 700 -o mcphub -g mcphub /data
COPY --from=program /mcphub /mcpm /usr/bin/

ARG VERSION=dev
LABEL org.opencontainers.image.title=mcphub org.opencontainers.image.version=$VERSION org.opencontainers.image.licenses=Apache-2.0

USER 65532:65532
WORKDIR /data
ENV HOME=/data MCPHUB_DATA=/data MCPHUB_ADDR=:8080

# ECS takes the owner and mode of a task's volume from the image only for these paths.
VOLUME ["/data", "/tmp"]
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=10s --start-period=2m CMD ["mcphub", "health"]

# tini reaps the processes that a canceled scan leaves behind.
ENTRYPOINT ["tini", "--", "mcphub"]
CMD ["serve"]
