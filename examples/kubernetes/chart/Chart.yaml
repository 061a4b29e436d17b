apiVersion: v2
name: lanternist
description: Search views and caches that follow Postgres
type: application
kubeVersion: ">=1.26.0-0"
# `make release` sets both versions. In a clone, the chart needs image.tag.
version: "0.0.0"
appVersion: ""
