// The EU's reference libraries issue a PID, resolve a request and present the PID. TestEUReferenceLibraries writes a job to the
// standard input, and reads the address to which the browser must return. The libraries leave the choice of a query and a claim set
// to the wallet, so that part is ours: it reads only the first type of a query, as the wallet for iOS does.
import com.nimbusds.jose.*
import com.nimbusds.jose.crypto.ECDSASigner
import com.nimbusds.jose.jwk.Curve
import com.nimbusds.jose.jwk.gen.ECKeyGenerator
import com.nimbusds.jose.util.Base64
import com.nimbusds.jose.util.Base64URL
import com.nimbusds.jose.util.X509CertUtils
import com.nimbusds.jwt.SignedJWT
import eu.europa.ec.eudi.openid4vp.*
import eu.europa.ec.eudi.openid4vp.dcql.ClaimsQuery
import eu.europa.ec.eudi.openid4vp.dcql.metaSdJwtVc
import eu.europa.ec.eudi.sdjwt.NimbusSdJwtOps
import eu.europa.ec.eudi.sdjwt.SdJwt
import eu.europa.ec.eudi.sdjwt.dsl.values.sdJwt
import eu.europa.ec.eudi.sdjwt.vc.ClaimPath
import io.ktor.client.HttpClient
import io.ktor.client.engine.java.Java
import io.ktor.client.plugins.contentnegotiation.ContentNegotiation
import io.ktor.serialization.kotlinx.json.json
import kotlinx.coroutines.runBlocking
import kotlinx.serialization.json.*
import java.security.KeyFactory
import java.security.KeyStore
import java.security.interfaces.ECPrivateKey
import java.security.spec.PKCS8EncodedKeySpec
import java.util.Date
import javax.net.ssl.SSLContext
import javax.net.ssl.TrustManagerFactory
import kotlin.system.exitProcess

val job = Json.parseToJsonElement(System.`in`.reader().readText()).jsonObject
val holder = ECKeyGenerator(Curve.P_256).generate()

fun text(name: String) = job.getValue(name).jsonPrimitive.content

fun certificate(name: String) = X509CertUtils.parse(Base64(text(name)).decode())

// Every member and every element is a disclosure of its own, as in the PIDs of the reference issuers.
suspend fun issue(): SdJwt<SignedJWT> {
    val now = System.currentTimeMillis() / 1000
    val claims = sdJwt {
        claim("vct", text("type"))
        claim("iat", now)
        claim("exp", now + 3600)
        claim("cnf", buildJsonObject { put("jwk", Json.parseToJsonElement(holder.toPublicJWK().toJSONString())) })
        for ((name, value) in job.getValue("attributes").jsonObject) {
            when (value) {
                is JsonObject -> sdObjClaim(name) { value.forEach { (member, inner) -> sdClaim(member, inner) } }
                is JsonArray -> sdArrClaim(name) { value.forEach { sdClaim(it) } }
                else -> sdClaim(name, value)
            }
        }
    }
    val key = KeyFactory.getInstance("EC").generatePrivate(PKCS8EncodedKeySpec(Base64(text("key")).decode())) as ECPrivateKey
    val issuer = NimbusSdJwtOps.issuer(signer = ECDSASigner(key), signAlgorithm = JWSAlgorithm.ES256) {
        type(JOSEObjectType("dc+sd-jwt"))
        x509CertChain(SignedJWT.parse(text("signed")).header.x509CertChain)
    }
    return issuer.issue(claims).getOrThrow()
}

fun protocol(): OpenId4Vp.OverRedirects {
    val roots = KeyStore.getInstance("PKCS12").apply {
        load(null, null)
        setCertificateEntry("node", certificate("node"))
    }
    val managers = TrustManagerFactory.getInstance("PKIX").apply { init(roots) }.trustManagers
    val client = HttpClient(Java) {
        engine { config { sslContext(SSLContext.getInstance("TLS").apply { init(null, managers, null) }) } }
        install(ContentNegotiation) { json() }
    }
    val registrar = certificate("anchor").publicKey
    val es256 = listOf(JWSAlgorithm.ES256)
    val config = OpenId4VPConfig(
        responseEncryptionConfiguration = ResponseEncryptionConfiguration.Supported(listOf(JWEAlgorithm.ECDH_ES), listOf(EncryptionMethod.A256GCM)),
        vpFormatsSupported = VpFormatsSupported(VpFormatsSupported.SdJwtVc(es256, es256)),
        supportedClientIdPrefixes = listOf(SupportedClientIdPrefix.X509Hash { chain -> runCatching { chain.last().verify(registrar) }.isSuccess }),
    )
    return OpenId4Vp.overRedirects(config, client)
}

// Each library has its own type for a path.
fun pathOf(claim: ClaimsQuery): ClaimPath =
    Json.decodeFromJsonElement(Json.encodeToJsonElement(eu.europa.ec.eudi.openid4vp.dcql.ClaimPath.serializer(), claim.path))

fun main(): Unit = runBlocking {
    val credential = issue()
    val wallet = protocol()
    val resolution = wallet.resolveRequestUri(text("link"))
    val request = (resolution as? Resolution.Success ?: error(resolution)).requestObject

    val query = request.query.credentials.value.first { it.metaSdJwtVc!!.vctValues.first() == text("type") }
    val paths = query.claims!!.associate { it.id to pathOf(it) }
    val presentation = with(NimbusSdJwtOps) {
        val held = paths.filterValues { credential.present(setOf(it)) != null }
        val chosen = query.claimSets!!.first { held.keys.containsAll(it.value) }.value.map(held::getValue)
        val binding = kbJwtIssuer(ECDSASigner(holder), JWSAlgorithm.ES256, holder.toPublicJWK()) {
            audience(request.client.id.clientId)
            claim("nonce", request.nonce)
            issueTime(Date())
        }
        credential.present(chosen.toSet())!!.serializeWithKeyBinding(binding).getOrThrow()
    }

    val consensus = Consensus.PositiveConsensus(VerifiablePresentations(mapOf(query.id to listOf(VerifiablePresentation.Generic(presentation)))))
    val outcome = wallet.dispatch(request, consensus, EncryptionParameters.DiffieHellman(Base64URL.encode("wallet")))
    print((outcome as? DispatchOutcome.VerifierResponse.Accepted ?: error(outcome)).redirectURI)
    System.out.flush()
    exitProcess(0)
}
