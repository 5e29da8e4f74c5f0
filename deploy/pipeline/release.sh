#!/usr/bin/env bash
# Builds, signs, and publishes a release. VERSION is its tag, such as v1.2.0.
#
#   release.sh build     builds dist/ with the Helm chart; DIST has the options of `make dist`
#   release.sh image     pushes the image to IMAGE:VERSION for both processors, and signs it
#   release.sh sign      signs SHA256SUMS, and so each file that it lists
#   release.sh publish   creates the release on GitHub
#
# cosign signs with the identity of the workflow, or locally with your own. There is no key to keep.
set -euo pipefail
cd "$(dirname "$0")/../.."

tag=${VERSION:?set it to the tag of the release}
version=${tag#v}

case ${1:-} in
build)
	make dist VERSION="$version"
	helm package deploy/helm/mcphub --version "$version" --app-version "$version" --destination dist
	(cd dist && sha256sum "mcphub-$version.tgz" >>SHA256SUMS)
	;;
image)
	image=${IMAGE:?set it to the name of the image, without a tag}
	metadata=$(mktemp)
	docker buildx build --file deploy/Dockerfile --platform linux/amd64,linux/arm64 --build-arg PROGRAM=prebuilt --build-arg "VERSION=$version" \
		--tag "${image,,}:$version" --sbom true --metadata-file "$metadata" --push .
	digest=$(jq -er '."containerimage.digest"' "$metadata")
	cosign sign --yes "${image,,}@$digest"
	;;
sign) cosign sign-blob --yes --bundle dist/SHA256SUMS.sigstore.json dist/SHA256SUMS ;;
publish)
	# The manifests and packages for package managers are in folders, and their owners publish them.
	mapfile -t files < <(find dist -maxdepth 1 -type f)
	options=(--verify-tag --generate-notes)
	[[ $version != *-* ]] || options+=(--prerelease)
	gh release create "$tag" "${options[@]}" "${files[@]}"
	;;
*)
	sed -n '4,7s/^#  //p' "$0" >&2
	exit 2
	;;
esac
