package contentstore

import (
	"errors"
	"io/fs"

	"golang.org/x/sys/unix"
)

// directory is an open directory, which makes paths short: every server start checks thousands of files.
type directory struct{ fd int }

func openDir(path string) (directory, error) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return directory{}, &fs.PathError{Op: "open", Path: path, Err: err}
	}

	return directory{fd}, nil
}

func (d directory) close() { _ = unix.Close(d.fd) }

func (d directory) lstat(name string) (status, error) {
	var st unix.Stat_t

	err := unix.Fstatat(d.fd, name, &st, unix.AT_SYMLINK_NOFOLLOW)
	for err == unix.EINTR {
		err = unix.Fstatat(d.fd, name, &st, unix.AT_SYMLINK_NOFOLLOW)
	}

	if err != nil {
		return status{}, &fs.PathError{Op: "lstat", Path: name, Err: err}
	}

	return status{regular: st.Mode&unix.S_IFMT == unix.S_IFREG, size: st.Size, time: st.Mtim.Nano()}, nil
}

func (d directory) link(name string, to directory, as string) error {
	return unix.Linkat(d.fd, name, to.fd, as, 0)
}

// create writes a new file and adds its modification time to f. Package os needs twice as many system calls, since it
// prepares each file for waiting.
func create(path string, f *file, content []byte) error {
	fd, err := retry(func() (int, error) {
		return unix.Open(path, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, uint32(f.mode()))
	})
	if err != nil {
		return &fs.PathError{Op: "create", Path: path, Err: err}
	}

	if err = errors.Join(fill(fd, f, content), unix.Close(fd)); err != nil {
		return &fs.PathError{Op: "write", Path: path, Err: err}
	}

	return nil
}

func fill(fd int, f *file, content []byte) error {
	for len(content) > 0 {
		n, err := retry(func() (int, error) { return unix.Write(fd, content) })
		if err != nil {
			return err
		}

		content = content[n:]
	}

	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return err
	}

	f.time = st.Mtim.Nano()
	if st.Mode&0o777 == uint32(f.mode()) {
		return nil
	}

	return unix.Fchmod(fd, uint32(f.mode())) // The umask has removed some permissions.
}

// retry repeats a system call that was interrupted.
func retry(call func() (int, error)) (int, error) {
	for {
		if n, err := call(); err != unix.EINTR { //nolint:errorlint // system calls return it as it is
			return n, err
		}
	}
}
