// Verifies somebody as a program does that was written for the first release: its client stops
// at a member that it does not know.
import gatehouse.ApiClient;
import gatehouse.ApiException;
import gatehouse.api.SessionsApi;
import gatehouse.model.*;
import java.io.File;
import java.io.FileInputStream;
import java.time.OffsetDateTime;

public class Released {
  private static final String WAIT = "30s";
  private static final SessionsApi sessions = new SessionsApi();

  public static void main(String[] args) throws Exception {
    ApiClient client = new ApiClient().setBasePath(System.getenv("SERVER")).setSslCaCert(new FileInputStream(System.getenv("CA"))).setReadTimeout(120_000);
    client.setBearerToken(System.getenv("KEY"));
    sessions.setApiClient(client);

    File document = new File(System.getenv("DOCUMENT")), selfie = new File(System.getenv("SELFIE"));
    SessionRequest request = new SessionRequest()
        .kind(SessionRequest.KindEnum.IDENTITY)
        .subjectRef("customer 4711")
        .consent(new Consent().textVersion("2026-03").givenAt(OffsetDateTime.now()).channel(Consent.ChannelEnum.BRANCH));

    report("one call", sessions.verify(request, document, selfie, WAIT, null, null));

    String id = sessions.createSession(request, null).getId();
    sessions.putEvidence(id, Slot.DOCUMENT_FRONT, document, null);
    sessions.putEvidence(id, Slot.SELFIE, selfie, null);
    report("step by step", sessions.submitSession(id, WAIT, null));
  }

  private static void report(String how, Session answer) throws ApiException {
    while (answer.getState() == Session.StateEnum.SUBMITTED || answer.getState() == Session.StateEnum.PROCESSING) {
      answer = sessions.getSession(answer.getId(), WAIT, null);
    }
    System.out.printf("released, %s: %s%n", how, answer.getState());
  }
}
