// Package wheel reads wheels, the archives in which Python packages are published. It finds the wheel that fits an
// interpreter by the tags in its name, reads what the package needs, and unpacks it.
package wheel
