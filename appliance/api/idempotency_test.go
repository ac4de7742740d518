package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEveryPostCanBeRepeated(t *testing.T) {
	const (
		sealAndCluster = "sealNode unsealNode resetHSMLogins addSlot inviteNode transferLeadership rotateAuthority changeClusterCA finaliseVersion rotateKeys"
		harmless       = "runBackup cancelSession searchSubjects unlockSubject changeTrust pushStatusLists screenFile resetTime acknowledgeAlarm " +
			"continueAfterRollback getCustomerStatus"
	)
	for _, path := range readDescription(t, "openapi.yaml")["paths"].(node) {
		post, ok := path.(node)["post"].(node)
		if ok && !strings.Contains(fmt.Sprint(post["parameters"]), "IdempotencyKey") {
			assert.Contains(t, strings.Fields(sealAndCluster+" "+harmless), post["operationId"], "a POST without Idempotency-Key")
		}
	}
}
