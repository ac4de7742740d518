package growth

import (
	"strings"
	"testing"

	"gatehouse/cmd/eval/figure"
)

func TestEveryOperationIsAcceptedAndReported(t *testing.T) {
	t.Chdir(t.TempDir())
	var out strings.Builder
	r := &figure.Report{Out: &out, Progress: &out, Dir: t.TempDir()}
	if err := Run(t.Context(), r, 10, 20); err != nil {
		t.Fatal(err)
	}
	if err := r.Close(true); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"verification", "claim_memory", "state_file", "state_heap", "list_import", "list_search_memory", "list_heap"} {
		if !strings.Contains(out.String(), "figure growth_"+name+" ") {
			t.Errorf("%s is not in\n%s", name, out.String())
		}
	}
}
