#!/usr/bin/env bash
# Replaces a slow or networked program while act runs the workflows. It records each call in CALLS.
set -euo pipefail
name=${0##*/}
echo "$name $*" >>"$CALLS"

case "$name $*" in
'make -s suites') exec /usr/bin/make "$@" ;;
'this-system.sh programs') exec "$THIS_SYSTEM" programs ;;
'make dist '*) mkdir dist && touch dist/SHA256SUMS ;;
'docker login '*) cat >/dev/null ;;
'docker push '*) aws ecr put-image --repository-name mcphub --image-tag "${2##*:}" --image-manifest-media-type application/vnd.oci.image.manifest.v1+json \
	--image-manifest "{\"schemaVersion\": 2, \"layers\": [], \"tag\": \"${2##*:}\"}" >/dev/null ;;
'docker run '*) exec mcphub "${@:5}" --wait 3s ;;
'docker buildx '*) echo '{"containerimage.digest": "sha256:test"}' >"${*: -3:1}" ;;
esac
