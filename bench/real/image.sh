# shellcheck shell=sh
# Packs the npm package $1 with the Node.js of this machine as the image $2, and pushes it. Public images would need
# their registries.
set -eu
mkdir -p ~/image/app
cd ~/image
npm install --prefix app --silent --ignore-scripts "$1"
node=$(command -v node)
# shellcheck disable=SC2046 # Each library is a word.
cp -L --parents "$node" $(ldd "$node" | grep -o '/[^ ]*') .
tar c . | docker import --change "ENTRYPOINT [\"$node\", \"/app/node_modules/$1/dist/index.js\"]" - "$2"
docker push "$2"
docker rmi "$2"
