package chip

import (
	"bytes"
	"fmt"
)

const (
	tagSOD            = 0x77
	oidSecurityObject = "2.23.136.1.1.1"
)

// isSecurityObject also accepts the content types that states used before ICAO assigned one, or in spite of it.
func isSecurityObject(oid string) bool {
	return oid == oidSecurityObject || oid == "1.3.27.1.1.1" || oid == "1.2.528.1.1006.1.20.1" || oid == oidData
}

// parseSOD reads the CMS message of EF.SOD, with or without the chip's wrapper.
func parseSOD(b []byte) (*signedData, error) {
	file := newReader(b)
	message := file
	if file.at(tagSOD) {
		message = file.next()
	}
	s := message.signedData()
	message.endOfFile()
	file.endOfFile()
	if !isSecurityObject(s.contentType) {
		file.fail("its content has type %s", s.contentType)
	}
	if *file.err != nil {
		return nil, fmt.Errorf("EF.SOD: %w", *file.err)
	}
	return s, nil
}

// securityObject is the signed list of hashes (Doc 9303-10, section 4.6.2).
type securityObject struct {
	digest algorithm
	hashes map[string][]byte // by the name of the data group
}

func parseSecurityObject(b []byte) (securityObject, error) {
	e := newReader(b).last(tagSequence)
	if version := e.small(); version > 1 {
		return securityObject{}, unsupported("version %d of the security object", version)
	}
	o := securityObject{digest: e.hashAlgorithm(), hashes: map[string][]byte{}}
	for list := e.read(tagSequence); list.more(); {
		entry := list.read(tagSequence)
		n := entry.small()
		if _, twice := o.hashes[groupName(n)]; twice || n < 1 || n > len(groupTags) {
			e.fail("the security object lists data group %d, which is invalid or there twice", n)
		}
		o.hashes[groupName(n)] = entry.octets()
	}
	e.skip(tagSequence) // version 1 adds the versions of LDS and Unicode
	e.end()
	if *e.err == nil && o.digest.unknown != "" {
		return o, unsupported("%s", o.digest.unknown)
	}
	return o, *e.err
}

// lists reports whether the chip has a data group. Some issuers fill the places of absent groups with zeros.
func (o securityObject) lists(group string) bool { return !isPadding(o.hashes[group]) }

func (o securityObject) matches(group string, b []byte) bool {
	if bytes.Equal(o.hashes[group], digest(o.digest.hash, b)) {
		return true
	}
	file := newReader(b)
	unpadded := file.next().raw
	file.endOfFile()
	return *file.err == nil && bytes.Equal(o.hashes[group], digest(o.digest.hash, unpadded))
}

// ListedGroups returns the names of the data groups that EF.SOD lists. It checks no signature, and only tells a reader what to ask for.
func ListedGroups(sod []byte) ([]string, error) {
	s, err := parseSOD(sod)
	if err != nil {
		return nil, err
	}
	object, err := parseSecurityObject(s.content)
	if err != nil {
		return nil, fmt.Errorf("EF.SOD: %w", err)
	}
	var names []string
	for i := range len(groupTags) {
		if name := groupName(i + 1); object.lists(name) {
			names = append(names, name)
		}
	}
	return names, nil
}
