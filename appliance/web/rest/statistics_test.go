package rest_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestStatisticsOfARealVerification(t *testing.T) {
	t.Parallel()
	bank := appliancetest.Start(t).Home
	operator, admin := bank.NewKey(t, access.Operator), bank.Admin
	label := "/v1/clients/" + operator.ID + "/branch"
	admin.Do(t, "PUT", label, appliancetest.JSON(`{"branch":"(staff)"}`)).Want(t, 400)
	admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"x","roles":["operator"],"branch":"a\u0000b"}`)).Want(t, 400)
	admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"x","roles":["operator"],"branch":"Airport"}`)).Want(t, 201)
	if got := admin.Do(t, "PUT", label, appliancetest.JSON(`{"branch":" Old  Town "}`)).Want(t, 200).Text(t, "branch"); got != "Old Town" {
		t.Errorf("the label is %q", got)
	}
	p := appliancetest.Evidence(t)
	operator.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)).Want(t, 200)

	const path = "/v1/reports/statistics"
	var full, restricted api.Statistics
	admin.Do(t, "GET", path+"?branch=Old+Town&zone=Asia/Tokyo", nil).Want(t, 200).JSON(t, &full)
	if n := full.Current.Totals; n.Verifications != 1 || n.ComputeSeconds == 0 || n.AddedBytes == 0 || n.Attacks == nil || len(full.Current.Scores) == 0 ||
		full.Current.Scores[0].Pack == "" || strings.Join(full.BranchNames, ",") != "Airport,Old Town" || full.Notice != nil {
		t.Errorf("got %+v", full)
	}
	operator.Do(t, "GET", path, nil).Want(t, 200).JSON(t, &restricted)
	if !restricted.Restricted || restricted.Current.Totals.Attacks != nil || len(restricted.Current.Scores) > 0 {
		t.Errorf("an operator got %+v", restricted)
	}
	if file := admin.Do(t, "GET", path+"?format=csv", nil).Want(t, 200); !strings.Contains(string(file.Body), ",Old Town,,,1,1,") {
		t.Errorf("got %s", file.Body)
	}
	for _, query := range []string{"from=yesterday", "from=2030-01-02&to=2030-01-01", "format=xlsx"} {
		admin.Do(t, "GET", path+"?"+query, nil).Want(t, 400)
	}
}
