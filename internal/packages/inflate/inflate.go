// Package inflate decompresses whole archives in memory. Readers need twice the time, because they copy what they return,
// and decompressing packages is most of the work of an installation.
package inflate

import (
	"encoding/binary"
	"errors"
	"slices"
	"sync"
)

// ErrCorrupt reports data that is not in the DEFLATE format, or has another length than expected.
var ErrCorrupt = errors.New("the compressed data is damaged")

// decoder has the state of a stream.
type decoder struct {
	in, out []byte
	at, to  int    // positions in them; at can be after the end, where zeros follow
	bits    uint64 // the next ones; above the first n, some that will be read again
	n       uint

	symbols   [symbolTable]entry
	distances [distanceTable]entry
	lengths   [maxSymbols + maxDistances]uint8 // of codes
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// Inflate decompresses a DEFLATE stream (RFC 1951) into out, which must have the length of the decompressed data. It
// returns how many bytes of in it read.
func Inflate(out, in []byte) (int, error) {
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)

	d.in, d.out, d.at, d.to, d.bits, d.n = in, out, 0, 0, 0, 0

	defer func() { d.in, d.out = nil, nil }()

	for last := false; !last; {
		d.refill()

		last = d.take(1) == 1
		if err := d.next(d.take(2)); err != nil {
			return 0, err
		}
	}

	read := d.at - int(d.n>>3)
	if d.to != len(out) || read > len(in) {
		return 0, ErrCorrupt
	}

	return read, nil
}

// next decompresses the next block.
func (d *decoder) next(kind uint) error {
	switch kind {
	case 0:
		return d.stored()
	case 1:
		d.fixed()
	case 2:
		if err := d.dynamic(); err != nil {
			return err
		}
	default:
		return ErrCorrupt
	}

	return d.block()
}

// refill reads until there are at least 56 bits.
func (d *decoder) refill() {
	if d.at+8 <= len(d.in) {
		d.bits |= binary.LittleEndian.Uint64(d.in[d.at:]) << (d.n & 63)
		d.at += int((63 - d.n) >> 3)
		d.n |= 56

		return
	}

	for ; d.n < 56; d.n += 8 {
		if d.at < len(d.in) {
			d.bits |= uint64(d.in[d.at]) << d.n
		}

		d.at++
	}
}

func (d *decoder) take(n uint) uint {
	v := uint(d.bits & (1<<n - 1))
	d.bits >>= n
	d.n -= n

	return v
}

// stored copies a block that is not compressed.
func (d *decoder) stored() error {
	at := d.at - int(d.n>>3)
	if at+4 > len(d.in) {
		return ErrCorrupt
	}

	size := int(binary.LittleEndian.Uint16(d.in[at:]))
	check := int(binary.LittleEndian.Uint16(d.in[at+2:]))
	at += 4

	if size^check != 0xffff || at+size > len(d.in) || d.to+size > len(d.out) {
		return ErrCorrupt
	}

	copy(d.out[d.to:], d.in[at:at+size])
	d.to += size
	d.at, d.bits, d.n = at+size, 0, 0

	return nil
}

// block decompresses a block with the current tables.
func (d *decoder) block() error {
	for {
		if done, err := d.quick(); done || err != nil {
			return err
		}

		d.refill() // near the end of the input or output

		e := d.symbols[d.bits&(1<<symbolBits-1)]
		if e&more != 0 {
			d.take(symbolBits)
			e = d.symbols[int(e>>16)+int(d.bits&(1<<(e>>12&15)-1))]
		}

		d.take(uint(e & 63))

		switch {
		case e&special != 0:
			return ended(e)
		case e&literal == 0:
			if err := d.match(e); err != nil {
				return err
			}
		case d.to == len(d.out):
			return ErrCorrupt
		default:
			d.out[d.to] = byte(e >> 16)
			d.to++
		}
	}
}

// ended returns an error unless a special entry is the end of a block.
func ended(e entry) error {
	if e>>16 != 0 {
		return ErrCorrupt
	}

	return nil
}

// match copies what the output already has. e is the length.
func (d *decoder) match(e entry) error {
	length := int(e>>16) + int(d.take(uint(e>>12&15)))

	e = d.distances[d.bits&(1<<distanceBits-1)]
	if e&more != 0 {
		d.take(distanceBits)
		e = d.distances[int(e>>16)+int(d.bits&(1<<(e>>12&15)-1))]
	}

	d.take(uint(e & 63))

	distance := int(e>>16) + int(d.take(uint(e>>12&15)))
	if e&special != 0 || distance > d.to || length > len(d.out)-d.to {
		return ErrCorrupt
	}

	repeat(d.out, d.to, distance, length)
	d.to += length

	return nil
}

// Space that a step of quick needs: two times eight bytes of input, and of output three literals, the longest match, and
// up to seven bytes behind it.
const (
	spaceIn  = 16
	spaceOut = 3 + 258 + 16
)

// quick decompresses most of a block, as long as no step can reach the end of the input or output. It reports whether the
// block has ended. It does the same as block, with fewer checks.
func (d *decoder) quick() (done bool, err error) {
	in, out, at, to, hold, n := slices.Clip(d.in), slices.Clip(d.out), d.at, d.to, d.bits, d.n

	for at+spaceIn <= len(in) && to+spaceOut <= len(out) {
		hold |= binary.LittleEndian.Uint64(in[at:at+8]) << (n & 63)
		at += int((63 - n) >> 3)
		n |= 56

		e := d.symbols[hold&(1<<symbolBits-1)]
		if e&literal != 0 {
			out[to] = byte(e >> 16)
			to++
			hold >>= e & 63
			n -= uint(e & 63)

			e = d.symbols[hold&(1<<symbolBits-1)]
			if e&literal != 0 {
				out[to] = byte(e >> 16)
				to++
				hold >>= e & 63
				n -= uint(e & 63)

				e = d.symbols[hold&(1<<symbolBits-1)]
				if e&literal != 0 {
					out[to] = byte(e >> 16)
					to++
					hold >>= e & 63
					n -= uint(e & 63)

					continue
				}
			}

			hold |= binary.LittleEndian.Uint64(in[at:at+8]) << (n & 63)
			at += int((63 - n) >> 3)
			n |= 56
		}

		if e&(more|special) != 0 {
			if e&more != 0 {
				hold >>= symbolBits
				n -= symbolBits
				e = d.symbols[(uint64(e>>16)+hold&(1<<(e>>12&15)-1))%symbolTable]
			}

			if e&literal != 0 {
				out[to] = byte(e >> 16)
				to++
				hold >>= e & 63
				n -= uint(e & 63)

				continue
			}

			if e&special != 0 {
				d.at, d.to, d.bits, d.n = at, to, hold>>(e&63), n-uint(e&63)
				return true, ended(e)
			}
		}

		hold >>= e & 63
		n -= uint(e & 63)
		length := int(e>>16) + int(hold&(1<<(e>>12&15)-1))
		hold >>= e >> 12 & 15
		n -= uint(e >> 12 & 15)

		e = d.distances[hold&(1<<distanceBits-1)]
		if e&more != 0 {
			hold >>= distanceBits
			n -= distanceBits
			e = d.distances[(uint64(e>>16)+hold&(1<<(e>>12&15)-1))%distanceTable]
		}

		hold >>= e & 63
		n -= uint(e & 63)
		distance := int(e>>16) + int(hold&(1<<(e>>12&15)-1))
		hold >>= e >> 12 & 15
		n -= uint(e >> 12 & 15)

		if e&special != 0 || distance > to {
			return true, ErrCorrupt
		}

		copyMatch(out, to, distance, length)

		to += length
	}

	d.at, d.to, d.bits, d.n = at, to, hold, n

	return false, nil
}

// copyMatch is like repeat, but may write up to 16 bytes beyond the end. It is inlined and calls nothing, so that the
// state of quick stays in registers.
func copyMatch(out []byte, to, distance, length int) {
	for end := to + length; to < end; {
		chunk := [16]byte(out[to-distance : to-distance+16])
		*(*[16]byte)(out[to : to+16]) = chunk

		if distance >= 16 {
			to += 16
		} else { // the pattern is twice as long now
			to += distance
			distance *= 2
		}
	}
}

// repeat copies length bytes from distance before to. If they overlap, they repeat.
func repeat(out []byte, to, distance, length int) {
	for end := to + length; to < end; {
		n := copy(out[to:end], out[to-distance:to])
		to += n
		distance += n
	}
}
