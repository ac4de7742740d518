// Package cli holds what all commands share: their definition, common flags, output, exit codes,
// input files, and access to a node or to the local engine. A command parses its arguments,
// makes a call, prints the result and chooses the exit code. Command shows how to declare one.
package cli
