// Package jobobject limits a process on Windows. A job object limits the resources of all its processes together, and
// ends them with their parent. A restricted token removes privileges. Neither restricts which files, hosts and programs
// the process can use.
package jobobject
