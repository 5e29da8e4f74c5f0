package packages

import (
	"bufio"
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/paths"
)

// addonPlaces are where node-gyp and node-pre-gyp put what they compile. Packages that ship addons have one for each Node.js.
var addonPlaces = []string{"build/Release/*.node", "lib/binding/*/*.node"}

// packagePlaces are the directories of packages in a tree, as deep as addons occur in practice.
var packagePlaces = []string{"node_modules/*", "node_modules/@*/*", "node_modules/*/node_modules/*", "node_modules/@*/*/node_modules/*"}

// majorOfABI maps NODE_MODULE_VERSION to the major version of Node.js, for trees whose note lacks the version.
var majorOfABI = map[int]int{93: 16, 102: 17, 108: 18, 111: 19, 115: 20, 120: 21, 127: 22, 131: 23, 137: 24, 141: 25}

// boundNode returns the only major version of Node.js that loads the addons in a tree, or 0 if any does. built is the version that
// the tree was installed with, or 0 if that is unknown.
func boundNode(dir string, built int) int {
	for _, place := range packagePlaces {
		for _, gyp := range paths.Glob(dir, place+"/binding.gyp") {
			if major := boundPackage(filepath.Dir(gyp), built); major != 0 {
				return major
			}
		}
	}

	return 0
}

func boundPackage(dir string, built int) int {
	for _, place := range addonPlaces {
		for _, addon := range paths.Glob(dir, place) {
			if major := boundAddon(addon, built); major != 0 {
				return major
			}
		}
	}

	return 0
}

// boundAddon reads the symbol with which an addon registers itself. Those of Node-API work with every version, and have others.
func boundAddon(path string, built int) int {
	f, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer f.Close()

	texts := bufio.NewReader(f)

	for {
		text, err := texts.ReadSlice(0)
		if err != nil && len(text) == 0 {
			return 0
		}

		if !bytes.Contains(text, []byte("node_")) {
			continue
		}

		symbol := string(bytes.Trim(text, "_\x00"))
		if symbol == "node_module_register" && built != 0 {
			return built
		}

		number, registers := strings.CutPrefix(symbol, "node_register_module_v")

		abi, err := strconv.Atoi(number)
		if registers && err == nil {
			return cmp.Or(majorOfABI[abi], built)
		}
	}
}
