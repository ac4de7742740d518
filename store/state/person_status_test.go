package state_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/restore"
)

// told returns the statuses that a webhook has been told, each with its subject.
func (w *world) told(webhook string) (all []string) {
	w.t.Helper()
	w.view(func(v *state.View) {
		rows, err := v.Outbox("ten_a", webhook, 0, 1<<30)
		must(w.t, err)
		for _, n := range rows {
			all = append(all, n.Subject+" "+n.State)
		}
	})
	return all
}

func (w *world) statusOf(subject string) string {
	w.t.Helper()
	status, err := state.Read(w.s, func(v *state.View) (string, error) { return v.CustomerStatus("ten_a", subject) })
	must(w.t, err)
	return status
}

func TestEachChangeOfAStatusSendsOneEvent(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.ok(w.addWebhook("whk_1", state.EventStatusChanged))
	w.decided("ses_1", "sub_1", "anna")
	w.filled(state.KindReauthentication, "ses_2", "anna")
	w.ok(w.submit("ses_2"))
	w.ok(w.completeWithoutFace("ses_2", state.Approved))
	w.ok(w.relation("sub_1", state.RelationshipActive, w.now))
	assert.Equal(t, []string{"sub_1 clear"}, w.told("whk_1"), "events after a re-authentication")

	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	w.ok(w.hits("ses_1/a", ""))
	w.ok(w.hits("ses_1/b", ""))
	w.ok(w.hits("", "ses_1/a ses_1/b"))
	w.ok(w.relation("sub_1", state.RelationshipEnded, w.now))
	assert.Equal(t, []string{"sub_1 clear", "sub_1 held", "sub_1 clear", "sub_1 ended"}, w.told("whk_1"), "events")
	w.sound()

	w.ok(w.erase("sub_1"))
	assert.Empty(t, w.statusOf("sub_1"), "the status of an erased person")
}

func TestLinkedReferencesShareTheStatus(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.decided("ses_1", "sub_1", "anna")
	w.ok(w.addWebhook("whk_1", state.EventStatusChanged))
	w.filled(state.KindIdentity, "ses_2", "anna again")
	w.ok(w.submit("ses_2"))
	approval := w.complete("ses_2", 1, state.Approved)
	p := decoded[command.Complete](t, approval)
	p.SameAs = "sub_1"
	w.ok(w.with(approval, p, "ses_2", "sub_ses_2"))

	w.ok(w.relation("sub_ses_2", state.RelationshipEnded, w.now))
	w.ok(w.unlink("sub_ses_2"))
	assert.Equal(t, []string{"sub_ses_2 clear", "sub_1 ended", "sub_ses_2 ended", "sub_ses_2 clear"}, w.told("whk_1"), "events")
	w.sound()
}

func TestRestoreTellsOfTheStatusThatItChanges(t *testing.T) {
	begin := func() *world {
		w := foundedAt(t, command.Version)
		w.decided("ses_1", "sub_ses_1", "anna")
		w.decided("ses_2", "sub_ses_2", "berta")
		w.ok(w.addWebhook("whk_1", state.EventStatusChanged))
		return w
	}
	restored, newest := begin(), begin()
	newest.ok(newest.reopenCase("ses_1", "carla"))
	require.Equal(t, []string{"sub_ses_1 held"}, newest.told("whk_1"), "events before the restore")

	_, err := restore.MergeNewest(restored.s, newest.s)
	require.NoError(t, err, "restoring")
	told := restored.told("whk_1")
	require.NotEmpty(t, told, "events after the restore")
	assert.Equal(t, "sub_ses_1 clear", told[len(told)-1], "the last event")
	assert.NotContains(t, told, "sub_ses_2 clear", "events")
	restored.sound()
}

func TestReauthenticationInProgressFailsOnceTheCustomerIsNotClear(t *testing.T) {
	w := withCustomer(t)
	w.filled(state.KindReauthentication, "ses_2", "anna")
	w.ok(w.submit("ses_2"))
	w.ok(w.relation("sub_ses_1", state.RelationshipEnded, w.now))
	w.wantRefusal(w.completeWithoutFace("ses_2", state.Approved), state.NoFaceOnFile)
}

func TestStatusesMigrateSilently(t *testing.T) {
	const customers = 300 // more than one TICK takes
	w := foundedAt(t, command.OldestServed)
	for i := range customers {
		w.decided(fmt.Sprintf("ses_%03d", i), fmt.Sprintf("sub_%03d", i), fmt.Sprint("customer ", i))
	}
	require.Empty(t, w.subject("sub_000").Status, "the stored status under the version before")
	w.ok(w.addWebhook("whk_1", state.EventStatusChanged, state.EventDecided))
	w.ok(w.finalise(command.Version))

	w.ok(w.tick(w.now))
	require.Empty(t, w.subject("sub_299").Status, "the stored status of the last customer after one TICK")
	assert.Equal(t, state.StatusClear, w.statusOf("sub_299"), "their status meanwhile")
	w.ok(w.relation("sub_298", state.RelationshipEnded, w.now))
	w.sound()

	require.True(t, w.isDue(), "whether work is left")
	w.ok(w.tick(w.now))
	assert.Equal(t, state.StatusClear, w.subject("sub_299").Status, "the stored status of the last customer")
	assert.Equal(t, []string{"sub_298 ended"}, w.told("whk_1"), "events")
	w.sound()
}

func TestMigrationGivesACaseToACustomerWhoseRowsDisagree(t *testing.T) {
	w := foundedAt(t, command.OldestServed)
	w.decided("ses_1", "sub_1", "anna")
	w.filled(state.KindIdentity, "ses_2", "anna")
	w.ok(w.submit("ses_2"))
	rejection := w.complete("ses_2", 1, state.Rejected)
	p := decoded[command.Complete](t, rejection)
	p.Alerts = hitsOf("", "a")
	w.ok(w.with(rejection, p, "ses_2", "sub_1"))
	w.view(func(v *state.View) {
		due := v.FollowUps("ten_a", "", 1)[0]
		rejection = w.command(command.Type_FOLLOW_UP, "ten_a", &command.FollowUp{Finished: due.Subject, Revision: due.Revision})
	})
	w.ok(rejection) // the follow-up has opened no case
	u := w.subject("sub_1")
	isCounted, err := state.Read(w.s, func(v *state.View) (bool, error) { return v.IsHeldWithoutCase(u) })
	require.NoError(t, err)
	assert.True(t, isCounted, "whether the preview counts the customer")

	w.ok(w.addWebhook("whk_1", state.EventStatusChanged, state.EventDecided))
	w.ok(w.finalise(command.Version))
	w.ok(w.tick(w.now))
	assert.Equal(t, state.StatusHeld, w.subject("sub_1").Status, "the stored status")
	assert.Equal(t, []string{"screening.hit"}, w.caseOf("ses_1").Reasons, "the reasons of the customer's case")
	assert.Empty(t, w.told("whk_1"), "events")
	w.sound()
}
