# shellcheck shell=bash
# Kubernetes 1.38 needs Go 1.27, which the go command fetches. Scripts source this file to use it.
export GOTOOLCHAIN=go1.27.3
