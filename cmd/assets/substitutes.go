package main

import (
	"fmt"
	"strings"
)

// substitute records a model that the build could not get from its makers.
type substitute struct {
	makers  makers
	files   []lockedFile
	instead string // what the build has taken
	cause   error
}

// describeSubstitutes returns the build's one note about such models, or nothing if all came from their makers.
func describeSubstitutes(substitutes []substitute) string {
	if len(substitutes) == 0 {
		return ""
	}

	var note strings.Builder
	note.WriteString("\nThese models did not come from their makers, so use this build only to try and to develop Gatehouse:\n")
	for _, s := range substitutes {
		fmt.Fprintf(&note, "  %-14s %s\n", s.makers.Folder, s.instead)
	}

	note.WriteString("To supply them, download these files into a folder, and build with 'make MODELS=FOLDER':\n")
	for _, s := range substitutes {
		for _, f := range s.files {
			fmt.Fprintf(&note, "  %s/%s\n", s.makers.URL, f.Path)
		}
	}
	fmt.Fprintf(&note, "For %s, %v.\n\n", substitutes[0].makers.Folder, substitutes[0].cause)
	return note.String()
}
