# shellcheck shell=bash disable=SC2154 # tools.sh and isolate set the variables.
# Makes container images without a registry. The hub's image comes from deploy/Dockerfile. Its base image and the images
# of the other services are stand-ins with the same names, made of Debian's packages.

systems=$programs/image-systems
hub_packages='ca-certificates git python3 python3-venv tini yara nodejs'
service_packages='postgresql valkey-server caddy varnish prometheus wget'

# install_into ROOT PACKAGE... installs packages into a system, without starting their services.
install_into() {
	local system=$1
	shift
	cp -L /etc/hosts /etc/resolv.conf "$system/etc/"
	printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin "$system/usr/sbin/policy-rc.d"
	mkdir -p "$system/etc/postgresql-common"
	echo 'create_main_cluster = false' >"$system/etc/postgresql-common/createcluster.conf"
	DEBIAN_FRONTEND=noninteractive LC_ALL=C chroot "$system" sh -c 'apt-get update &&
		apt-get install -y --no-install-recommends -o DPkg::Options::=--force-unsafe-io -o DPkg::Options::=--force-confold "$@" && apt-get clean' sh "$@"
}

# pack_system ROOT ARCHIVE leaves out the sources of apt, so that a build has nothing to download.
pack_system() {
	tar -C "$1" -cf "$2.new" --exclude ./etc/apt/sources.list --exclude './var/lib/apt/lists/*' --exclude './usr/share/doc/*' --exclude './usr/share/locale/*' .
	mv "$2.new" "$2"
}

# need_systems downloads the files of the stand-ins. It needs a network, unlike the other functions.
# shellcheck disable=SC2086 # The lists of packages are split into words.
need_systems() {
	[ ! -f "$systems/services.tar" ] && [ -z "${IMAGES:-}" ] || return 0
	debian_tools debootstrap:debootstrap
	note "downloading Debian for the images; see $systems/log"
	rm -rf --one-file-system "$systems/root" # An interrupted run leaves a system that cannot install packages.
	mkdir -p "$systems"

	{
		debootstrap --variant=minbase trixie "$systems/root" ${MCPHUB_TEST_DEBIAN_MIRROR:+"$MCPHUB_TEST_DEBIAN_MIRROR"}
		install_into "$systems/root" $hub_packages
		pack_system "$systems/root" "$systems/base.tar"
		install_into "$systems/root" $service_packages
		pack_system "$systems/root" "$systems/services.tar"
	} >"$systems/log" 2>&1

	rm -rf --one-file-system "$systems/root"
}

has_image() { docker image inspect "$1" >/dev/null 2>&1; }

# build_hub_image TAG builds the Dockerfile with the programs in BIN. IMAGES names an archive from docker save to use
# instead, with the hub as mcphub:latest.
build_hub_image() {
	if [ -n "${IMAGES:-}" ]; then
		docker load --quiet --input "$IMAGES" && docker tag mcphub:latest "$1"
		return
	fi

	has_image stand-in/base || docker import "$systems/base.tar" stand-in/base >/dev/null
	install -D --target-directory "$work/context/bin/dist/linux_$(dpkg --print-architecture)" "$BIN/mcphub" "$BIN/mcpm"
	docker build --quiet --tag "$1" --file "$root/deploy/Dockerfile" --build-arg PROGRAM=prebuilt --build-arg BASE=stand-in/base "$work/context" >/dev/null
}

# build_stand_ins IMAGE... builds the stage of stand-ins.Dockerfile that is named like each image.
build_stand_ins() {
	local image name
	[ -z "${IMAGES:-}" ] || return 0
	has_image stand-in/services || docker import "$systems/services.tar" stand-in/services >/dev/null
	mkdir -p "$work/stand-ins"
	cp -L "$programs/bin/versitygw" "$root/deploy/test/start-postgres.sh" "$work/stand-ins/"

	for image; do
		name=${image##*/}
		docker build --quiet --tag "$image" --target "${name%%:*}" --file "$root/deploy/test/stand-ins.Dockerfile" "$work/stand-ins" >/dev/null
	done
}
