// Verifies somebody with the generated client: in one call, step by step, and with a picture
// that must be taken again.
import gatehouse.ApiClient;
import gatehouse.ApiException;
import gatehouse.api.SessionsApi;
import gatehouse.model.*;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.time.OffsetDateTime;
import java.util.Arrays;

public class Verify {
  private static final ApiVersion VERSION = ApiVersion._3;
  private static final String WAIT = "30s";
  private static final SessionsApi sessions = new SessionsApi();

  public static void main(String[] args) throws Exception {
    ApiClient client = new ApiClient().setBasePath(System.getenv("SERVER")).setSslCaCert(new FileInputStream(System.getenv("CA"))).setReadTimeout(120_000);
    client.setBearerToken(System.getenv("KEY"));
    sessions.setApiClient(client);

    File document = new File(System.getenv("DOCUMENT")), selfie = new File(System.getenv("SELFIE"));
    SessionRequest request = new SessionRequest()
        .kind(SessionKind.IDENTITY)
        .subjectRef("customer 4711")
        .consent(new Consent().textVersion("2026-03").givenAt(OffsetDateTime.now()).channel(ConsentChannel.BRANCH));

    report("one call", sessions.verify(request, VERSION, null, WAIT, null, null, document, null, selfie, null));

    String id = sessions.createSession(request, VERSION, null, null).getId();
    sessions.putEvidence(id, Slot.DOCUMENT_FRONT, document, VERSION, null, null);
    sessions.putEvidence(id, Slot.SELFIE, selfie, VERSION, null, null);
    report("step by step", sessions.submitSession(id, VERSION, null, WAIT, null, null));

    Session again = decided(sessions.verify(request, VERSION, null, WAIT, null, null, document, null, cutOff(selfie), null));
    for (Retake retake : again.getRetakes()) {
      System.out.printf("java, %s again, %s: %s%n", retake.getSlot(), retake.getCode(), retake.getText());
      sessions.putEvidence(again.getId(), retake.getSlot(), selfie, VERSION, null, null);
    }
    report("after a retake", sessions.submitSession(again.getId(), VERSION, null, WAIT, null, null));
  }

  // Returns half of a picture, as a broken upload leaves it, to provoke a retake.
  private static File cutOff(File picture) throws IOException {
    byte[] whole = Files.readAllBytes(picture.toPath());
    File half = Files.createTempFile("cut-off", ".jpg").toFile();
    half.deleteOnExit();
    Files.write(half.toPath(), Arrays.copyOf(whole, whole.length / 2));
    return half;
  }

  private static Session decided(Session answer) throws ApiException {
    while (answer.getState() == SessionState.SUBMITTED || answer.getState() == SessionState.PROCESSING) {
      answer = sessions.getSession(answer.getId(), VERSION, null, WAIT, null, null);
    }
    return answer;
  }

  private static void report(String how, Session answer) throws ApiException {
    System.out.printf("java, %s: %s%n", how, decided(answer).getState());
  }
}
