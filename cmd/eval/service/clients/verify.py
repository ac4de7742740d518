# Verifies somebody with the generated client: in one call, step by step, and with a picture
# that must be taken again.
import datetime
import io
import os
import ssl

from gatehouse import AuthenticatedClient
from gatehouse.api.sessions import create_session, get_session, put_evidence, submit_session, verify
from gatehouse.models import Consent, ConsentChannel, Session, SessionKind, SessionRequest, SessionState, Slot, VerificationForm
from gatehouse.types import File

if not {"SERVER", "KEY", "CA", "DOCUMENT", "SELFIE"} <= os.environ.keys():
    raise SystemExit("usage: SERVER=URL KEY=gh_… CA=FILE DOCUMENT=JPEG SELFIE=JPEG python3 verify.py")

client = AuthenticatedClient(
    base_url=os.environ["SERVER"],
    token=os.environ["KEY"],
    headers={"Gatehouse-Version": "3"},
    verify_ssl=ssl.create_default_context(cafile=os.environ["CA"]),
    timeout=120,
)
request = SessionRequest(
    kind=SessionKind.IDENTITY,
    subject_ref="customer 4711",
    consent=Consent(text_version="2026-03", given_at=datetime.datetime.now(datetime.timezone.utc), channel=ConsentChannel.BRANCH),
)


def picture(name: str, cut_off: bool = False) -> File:
    with open(os.environ[name], "rb") as f:
        data = f.read()
    if cut_off:  # as by a broken upload, to provoke a retake
        data = data[: len(data) // 2]
    return File(payload=io.BytesIO(data), file_name=name, mime_type="image/jpeg")


def decided(answer: object) -> Session:
    while isinstance(answer, Session) and answer.state in (SessionState.SUBMITTED, SessionState.PROCESSING):
        answer = get_session.sync(answer.id, client=client, wait="30s")
    if not isinstance(answer, Session):
        raise SystemExit(f"python: {answer}")
    return answer


def in_one_call(selfie: File) -> Session:
    form = VerificationForm(session=request, document_front=picture("DOCUMENT"), selfie=selfie)
    return decided(verify.sync(client=client, wait="30s", body=form))


print(f"python, one call: {in_one_call(picture('SELFIE')).state}")

session = create_session.sync(client=client, body=request)
for slot, name in ((Slot.DOCUMENT_FRONT, "DOCUMENT"), (Slot.SELFIE, "SELFIE")):
    put_evidence.sync(session.id, slot, client=client, body=picture(name))
print(f"python, step by step: {decided(submit_session.sync(session.id, client=client, wait='30s')).state}")

again = in_one_call(picture("SELFIE", cut_off=True))
for retake in again.retakes:
    print(f"python, {retake.slot} again, {retake.code}: {retake.text}")
    put_evidence.sync(again.id, retake.slot, client=client, body=picture("SELFIE"))
print(f"python, after a retake: {decided(submit_session.sync(again.id, client=client, wait='30s')).state}")
