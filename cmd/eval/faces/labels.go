package faces

import (
	"cmp"
	_ "embed"
	"strings"
)

//go:embed lfw-labels.txt
var lfwLabels string

// corrections maps a picture or a folder of LFW to the person whom it really shows.
type corrections map[string]string

func lfwCorrections() corrections {
	c := corrections{}
	for line := range strings.Lines(lfwLabels) {
		if f := strings.Fields(line); len(f) >= 2 && !strings.HasPrefix(line, "#") {
			c[f[0]] = f[1]
		}
	}
	return c
}

func (c corrections) person(folder, picture string) string {
	return cmp.Or(c[picture], c[folder], folder)
}

// londonSex returns the sex of a person of the London set (model-labelled).
func londonSex(person string) string {
	const women = "001 002 003 006 007 009 010 011 013 014 016 019 020 025 027 030 032 034 038 039 062 064 066 081 083 086 087 090 091 094 " +
		"097 099 100 102 107 112 113 118 120 122 124 126 127 129 134 135 136 139 144"
	if strings.Contains(women, person) {
		return "female"
	}
	return "male"
}

// fairFaceLabels names the pictures of FairFace that are no usable selfies, and why.
//
//go:embed fairface-labels.txt
var fairFaceLabels string

// fairFaceLabel returns why a picture is no usable selfie, or "".
func fairFaceLabel(picture string) string {
	_, rest, _ := strings.Cut(fairFaceLabels, "\n"+picture+" ")
	label, _, _ := strings.Cut(rest, "\n")
	return label
}
