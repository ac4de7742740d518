package app_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/app"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func TestProposalsNameCommandsThatExist(t *testing.T) {
	byName := map[string]cli.Command{}
	for _, commands := range app.Groups {
		for _, command := range commands {
			byName[command.Name] = command
		}
	}

	for _, kind := range state.ProposalKinds() {
		for _, line := range strings.Split(state.Pending{Kind: kind, ID: "prp_1"}.Command(), "gatehouse ")[1:] {
			words := strings.Fields(line)
			command, exists := byName[words[0]+" "+words[1]]
			require.True(t, exists, "whether %q is a command", line)

			for _, word := range words {
				if name, isFlag := strings.CutPrefix(word, "--"); isFlag {
					assert.NotNil(t, command.AllFlags().Lookup(name), "the flag %s of %s", word, command.Name)
				}
			}
		}
	}
}
