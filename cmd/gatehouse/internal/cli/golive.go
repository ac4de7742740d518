package cli

import (
	"fmt"

	"gatehouse/appliance/api"
)

// FormatGoLiveItem returns the lines of a condition or a piece of advice.
func FormatGoLiveItem(item api.GoLiveItem) string {
	if item.Problem == nil {
		return fmt.Sprintf("ok    %s\n", OneLine(item.Title))
	}
	mark := "OPEN"
	if item.Ok {
		mark = "NOTE"
	}
	return fmt.Sprintf("%s  %s\n        %s\n        fix: %s\n", mark, OneLine(item.Title), OneLine(*item.Problem), OneLine(ValueOr(item.Fix, "")))
}
