// Verifies somebody with the generated client: in one call, step by step, and with a picture
// that must be taken again. Node trusts the server by its certificate in NODE_EXTRA_CA_CERTS.
import { openAsBlob } from "node:fs";
import { createSession, getSession, putEvidence, submitSession, verify } from "./gatehouse";
import type { Session, SessionRequest } from "./gatehouse";
import { client } from "./gatehouse/client.gen";

const { SERVER, KEY, DOCUMENT, SELFIE } = process.env as Record<string, string>;
client.setConfig({ baseUrl: SERVER, auth: KEY, headers: { "Gatehouse-Version": "3" } });

const session: SessionRequest = {
  kind: "identity",
  subject_ref: "customer 4711",
  consent: { text_version: "2026-03", given_at: new Date().toISOString(), channel: "branch" },
};
const picture = (path: string) => openAsBlob(path, { type: "image/jpeg" });
const query = { wait: "30s" };
const throwOnError = true;

async function decided(answer: Session): Promise<Session> {
  while (answer.state === "submitted" || answer.state === "processing") {
    answer = (await getSession({ path: { session: answer.id }, query, throwOnError })).data;
  }
  return answer;
}

async function main() {
  const document_front = await picture(DOCUMENT);
  const selfie = await picture(SELFIE);

  const whole = await verify({ body: { session, document_front, selfie }, query, throwOnError });
  console.log(`typescript, one call: ${(await decided(whole.data)).state}`);

  const path = { session: (await createSession({ body: session, throwOnError })).data.id };
  await putEvidence({ path: { ...path, slot: "document_front" }, body: document_front, throwOnError });
  await putEvidence({ path: { ...path, slot: "selfie" }, body: selfie, throwOnError });
  const steps = await submitSession({ path, query, throwOnError });
  console.log(`typescript, step by step: ${(await decided(steps.data)).state}`);

  const cutOff = selfie.slice(0, selfie.size >> 1, selfie.type); // as by a broken upload, to provoke a retake
  const half = await verify({ body: { session, document_front, selfie: cutOff }, query, throwOnError });
  const again = await decided(half.data);
  for (const { slot, code, text } of again.retakes ?? []) {
    console.log(`typescript, ${slot} again, ${code}: ${text}`);
    await putEvidence({ path: { session: again.id, slot }, body: selfie, throwOnError });
  }
  const retaken = await submitSession({ path: { session: again.id }, query, throwOnError });
  console.log(`typescript, after a retake: ${(await decided(retaken.data)).state}`);
}

main().catch((error) => {
  console.error("typescript:", error);
  process.exitCode = 1;
});
