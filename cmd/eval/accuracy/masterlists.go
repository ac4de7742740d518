package accuracy

import (
	"context"
	"fmt"
	"os"
	"time"

	"gatehouse/appliance/kyc/trust"
	"gatehouse/cmd/eval/figure"
)

const masterListsDir = "documents/chip/master-lists"

func masterListFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("master_list_de_accounted", "%", 1, ">=", 100), figure.Info("master_list_de_usable", "certificates", 0),
		figure.Goal("master_list_nl_accounted", "%", 1, ">=", 100), figure.Info("master_list_nl_usable", "certificates", 0),
	}
}

// masterLists counts the certificates of two real lists that are usable, or whose defect is named.
func (e *evaluation) masterLists(ctx context.Context) error {
	for _, l := range []struct {
		country, list, root string
		certificates        int // counted independently, so that an entry that the parser drops is noticed
	}{
		{"de", "DE_ML_2026-05-28-08-28-45.ml", "DE_ROOT_CA_CSCA07.cer", 588},
		{"nl", "NL_ML_2026-07-22.ml", "NL_ROOT_CA.cer", 411},
	} {
		var files []trust.File
		for _, name := range []string{l.list, l.root} {
			b, err := os.ReadFile(e.path(masterListsDir + "/" + name))
			if err != nil {
				return err
			}
			files = append(files, trust.File{Name: name, Data: b})
		}
		set, err := trust.Load(ctx, files, nil, time.Now())
		if err != nil {
			return err
		}
		for _, item := range set.Items {
			if item.Kind != trust.MasterList {
				continue
			}
			for _, defect := range item.Defects {
				fmt.Fprintf(e.Out, "%s: unusable: %s\n", l.list, defect)
			}
			e.Measure("master_list_"+l.country+"_usable", float64(item.Count))
			e.Measure("master_list_"+l.country+"_accounted", 100*float64(item.Count+len(item.Defects))/float64(l.certificates))
		}
	}
	return nil
}
