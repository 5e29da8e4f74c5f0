// Package setupcmd has the commands that set up and repair this machine: config, hosts, enable, disable, cache, and
// doctor. It also announces new versions of mcpm, at most once a day and without delaying a command.
//
// config stores secrets in the keychain or an encrypted file, and other values in config.json. Neither is written to a
// project, a lockfile, or the files of AI applications.
package setupcmd
