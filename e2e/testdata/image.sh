# shellcheck shell=sh
# image.sh NAME PROGRAM [DIRECTORY...]: an image of one program of this machine, with directories and the libraries they take,
# under the name it is called by.
set -e
name=$1 program=$2
shift 2
mkdir -p root/usr/bin root/tmp root/run root/var/tmp root/usr/lib "root$(dirname "$program")"
cp "$program" "root$program"
[ -e "root/usr/bin/$name" ] || ln -s "$program" "root/usr/bin/$name"
cp /usr/bin/env root/other
for d; do
    mkdir -p "root$d"
    tar -C "$d" --exclude=site-packages --exclude=test --exclude=__pycache__ --exclude='*.a' -cf - . | tar -C "root$d" -xf -
done
for lib in $( (set +e; ldd "$program"; for d; do find "$d" -path '*/lib-dynload/*.so' -exec ldd {} +; done; for l in libgcc_s.so.1 librt.so.1 libpthread.so.0 libdl.so.2 libm.so.6 libutil.so.1; do ls /usr/lib/*/$l /usr/lib*/$l; done) 2>/dev/null |
    grep -o '/[^ ]*[.]so[^ ]*' | grep -v ':$' | sort -u); do
    mkdir -p "root$(dirname "$lib")"
    cp -L "$lib" "root$lib"
done
tar -C root -cf - . | docker import -c 'ENV PATH=/usr/bin' - | grep -o 'sha256:[0-9a-f]*$' | tail -n 1 # Podman says it twice
rm -rf root
