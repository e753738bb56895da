using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>After an import, TLS admits the same clients as Mosquitto. OpenSSL makes all files.
/// </summary>
[Row("G37")]
[Slow]
public sealed class SameCertificatesTests : IDisposable
{
    private const string Probe = $"{MosquittoShell.Probe} && command -v openssl";

    private const string Server =
        "allow_anonymous true;certfile server.crt;keyfile server.key;";

    private const string Functions = """
        ec='-newkey ec -pkeyopt ec_paramgen_curve:P-256'
        root() { openssl req -x509 -nodes -subj /CN=$1 -keyout $1.key -out $1.crt "${@:2}"; }
        issue() { root $1 -CA $2.crt -CAkey $2.key "${@:3}"; }
        leaf() { issue "$@" -config /dev/null -addext basicConstraints=CA:FALSE; }
        authority() {
            touch $1.index
            printf '%s\n' '[ca]' 'default_ca=a' '[a]' "database=$1.index" 'default_md=sha256' \
                'default_crl_days=9' \
                '[authorities]' 'issuingDistributionPoint=critical,onlyCA:TRUE' \
                '[part]' 'issuingDistributionPoint=critical,fullname:URI:urn:part-1' \
                '[unknown]' '1.2.3.4=critical,ASN1:NULL' \
                '[delta]' '2.5.29.27=critical,ASN1:INTEGER:1' > ca.conf
            openssl ca -config ca.conf -cert $1.crt -keyfile $1.key "${@:2}"
        }
        publish() { mosquitto_pub -h localhost -p $1 --cafile $2.crt -t a -q 1 -n "${@:3}"; }
        name='-addext subjectAltName=DNS:localhost'
        """;

    private readonly BothBrokers _both = new();

    [ShellFact(Probe)]
    public async Task The_cipher_suites_and_the_chain_are_the_same_also_after_a_renewal()
    {
        await _both.Shell.RunAsync($$"""
            {{Functions}}
            renew() { issue chain $1 $ec; leaf server chain -newkey rsa:2048 $name; }
            root first $ec; root second $ec; root newer $ec
            renew newer
            openssl x509 -in newer.crt -CA first.crt -CAkey first.key -clrext \
                -extfile <(echo basicConstraints=CA:TRUE) >> chain.crt
            """);

        // The node's machine trusts a newer root than the devices do.
        _both.Variables = [$"SSL_CERT_FILE={_both.Shell.Folder}/newer.crt"];
        await _both.StartAsync(
            $"{Server}cafile chain.crt",
            $"{Server}cafile chain.crt;ciphers ECDHE+AESGCM:ECDHE+CHACHA20:AES128-CCM8");

        var suites = await _both.CompareAsync("""
            publish $p0 first
            tried='aRSA:!DHE:!PSK:!CAMELLIA:!ARIA'
            for port in $p0 $p1; do
                echo $(for suite in $(openssl ciphers -s -tls1_2 $tried | tr : ' '); do
                    if openssl s_client -connect 127.0.0.1:$port -tls1_2 -cipher $suite \
                        < /dev/null &> /dev/null; then echo $suite; fi
                done)
            done
            """);

        Assert.Equal([13, 4], suites.Select(line => line.Split(' ').Length));
        Assert.DoesNotContain("cafile", _both.Notes, StringComparison.Ordinal);
        await _both.WaitForLogAsync("no cipher suite in common");

        // Mosquitto reads cafile only at its start.
        await _both.Shell.RunAsync("renew second; systemctl restart mosquitto");
        await _both.CompareAsync("until publish $p0 second; do sleep 0.1; done");
    }

    [ShellFact(Probe)]
    public async Task Authorities_and_revocation_lists_admit_the_same_clients()
    {
        await _both.Shell.RunAsync($"""
            {Functions}
            root server $ec $name
            root pss -newkey rsa-pss; root plain $ec; root trusted $ec; root rejected $ec
            for ca in pss plain trusted rejected; do leaf of-$ca $ca $ec; done
            leaf revoked pss $ec
            leaf web-server plain $ec -addext nsCertType=server
            leaf part-1 plain $ec -addext crlDistributionPoints=URI:urn:part-1
            leaf part-2 plain $ec -addext crlDistributionPoints=URI:urn:part-2
            cat plain.crt > bundle.crt
            openssl x509 -in trusted.crt -addtrust clientAuth >> bundle.crt
            openssl x509 -in rejected.crt -addreject clientAuth >> bundle.crt
            authority pss -revoke revoked.crt > /dev/null
            authority pss -gencrl -sigopt rsa_pss_saltlen:max > pss.crl
            for kind in authorities unknown part delta; do
                authority plain -gencrl -crlexts $kind > $kind.crl
            done
            authority plain -gencrl | cat - delta.crl > both.crl
            """);
        string[] files =
        [
            "bundle.crt", "pss.crt;crlfile pss.crl", "plain.crt;crlfile authorities.crl",
            "plain.crt;crlfile unknown.crl", "plain.crt;crlfile part.crl",
            "plain.crt;crlfile both.crl", "plain.crt;crlfile delta.crl",
        ];

        // Three of these lists admit nobody at the node.
        _both.ExitCode = 1;
        await _both.StartAsync(
            [.. files.Select(file => $"{Server}require_certificate true;cafile {file}")]);

        var admitted = await _both.CompareAsync("""
            admitted() { echo $(for client in "${@:2}"; do
                if publish $1 server --cert $client.crt --key $client.key; then echo $client; fi
            done); }
            admitted $p0 of-plain of-trusted of-rejected web-server
            admitted $p1 of-pss revoked
            admitted $p2 of-plain
            admitted $p3 of-plain
            admitted $p4 part-1 part-2
            admitted $p5 of-plain
            """);

        Assert.Equal(["of-plain of-trusted", "of-pss", "", "", "part-1", "of-plain"], admitted);
        Assert.Matches("(?s)only for authorities.*only a delta list", _both.Notes);

        // Mosquitto admits the client, although a delta list may lack its revocation.
        Assert.Equal(["refused"], await _both.Shell.RunAsync($"""
            publish {_both.Sides[1][6]} server --cert of-plain.crt --key of-plain.key \
                2> /dev/null || echo refused
            """));
    }

    public void Dispose() => _both.Dispose();
}
