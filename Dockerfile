# syntax=docker/dockerfile:1
# `make release` writes an image with the same user, paths and command, without Docker.
FROM golang:1.27-trixie AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN --mount=type=cache,target=/go/pkg/mod go mod download
COPY . .
# Empty: the version in internal/buildversion/VERSION.
ARG VERSION=
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    CGO_ENABLED=0 go build -trimpath -tags=disable_grpc_modules -ldflags "-s -w -X main.version=${VERSION}" -o /lanternist ./cmd/lanternist
RUN mkdir /state

FROM gcr.io/distroless/static-debian13:nonroot
COPY --from=build /lanternist /lanternist
COPY --from=build --chown=65532:65532 /state /var/lib/lanternist
USER 65532:65532
WORKDIR /var/lib/lanternist
VOLUME /var/lib/lanternist
EXPOSE 8080
ENTRYPOINT ["/lanternist"]
CMD ["run", "--config", "/etc/lanternist/lanternist.yaml"]
