using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Server;
using Gossip.Host.Tests.Mqtt;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Host.Tests.Api;

/// <summary>A running node follows its token file and its certificate.</summary>
[UnsupportedOSPlatform("windows")]
[Slow]
public sealed class ReloadedFileTests : IDisposable
{
    private const string IsRootOnLinux = "test $(id -u) = 0; test $(uname) = Linux";
    private const UnixFileMode OwnerOnly = (UnixFileMode)0b111_000_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-reload-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly LoggedWarnings _log = new();
    private int _versions;

    private string Tokens => Path.Combine(_folder, "api.tokens");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ShellFact("true")]
    public void A_token_that_is_removed_from_a_Kubernetes_Secret_is_refused()
    {
        UpdateSecret(("api.tokens", LineOf("one")));
        var registry = new TokenRegistry(new(Tokens), _time, _log);

        UpdateSecret(("api.tokens", LineOf("two")));
        Repeat(2, registry.Reload);

        Assert.Null(registry.Find("one"));
        Assert.NotNull(registry.Find("two"));
    }

    [ShellFact("true")]
    public void A_token_that_is_revoked_through_a_link_is_removed_from_its_target()
    {
        PrivateFile.Write(Tokens, LineOf("one") + LineOf("two"), replaces: true);
        var link = File.CreateSymbolicLink(Path.Combine(_folder, "link"), "api.tokens");

        Assert.True(new TokenFile(link.FullName).Remove("one"));

        Assert.Equal("two", Assert.Single(new TokenFile(Tokens).Read()).Name);
        Assert.Equal("api.tokens", new FileInfo(link.FullName).LinkTarget);
    }

    [ShellFact("true")]
    public void A_failed_read_is_repeated_and_logged_once()
    {
        PrivateFile.Write(Tokens, LineOf("one"), replaces: true);
        var registry = new TokenRegistry(new(Tokens), _time, _log);

        File.SetUnixFileMode(_folder, OwnerOnly | UnixFileMode.OtherWrite);
        File.AppendAllText(Tokens, "# changed\n");
        Repeat(5, registry.Reload);
        for (var i = 0; i < 3; i++)
        {
            registry.Reload();
            Assert.Null(registry.Find("one"));
        }

        File.SetUnixFileMode(_folder, OwnerOnly);
        Repeat(2, registry.Reload);
        Assert.NotNull(registry.Find("one"));
        Assert.Single(_log.With("refuses all tokens"));
    }

    [ShellFact("test $(uname) = Linux")]
    public async Task Tokens_from_a_pipe_are_read_only_once()
    {
        await RunAsync("mkfifo", "-m", "600", Tokens);
        var writing = RunAsync("sh", "-c", "printf %s \"$0\" > \"$1\"", LineOf("one"), Tokens);
        var registry = new TokenRegistry(new(Tokens), _time, _log);
        await writing;

        await Task.Run(() => Repeat(6, registry.Reload)).WaitAsync(GossipProcess.Deadline);

        Assert.NotNull(registry.Find("one"));
    }

    [ShellFact(IsRootOnLinux)]
    public async Task A_token_file_that_root_changes_stays_readable_for_the_node()
    {
        foreach (var (owner, mode) in new[] { ("1234:1235", "600"), ("0:1235", "640") })
        {
            PrivateFile.Write(Tokens, LineOf("one") + LineOf("two"), replaces: true);
            await RunAsync("chown", owner, Tokens);
            await RunAsync("chmod", mode, Tokens);

            Assert.True(new TokenFile(Tokens).Remove("one"));

            Assert.Equal($"{owner} {mode}\n", await RunAsync("stat", "-c", "%u:%g %a", Tokens));
        }
    }

    [ShellFact("test $(uname) = Linux")]
    public async Task A_renewed_certificate_is_used_as_soon_as_both_files_are_complete()
    {
        var (old, renewed) = (PairFor("old.example"), PairFor("new.example"));
        UpdateSecret(("api.crt", old.Certificate), ("api.key", old.Key));
        var options = new GossipOptions { Listen = null, AllowInMemory = true };
        var http = new ApiSettings
        {
            Certificate = Path.Combine(_folder, "api.crt"),
            CertificateKey = Path.Combine(_folder, "api.key"),
            TlsTimeout = GossipProcess.Deadline,
        };
        await using var server = await new ApiServer(
            new(options, "127.0.0.1:0") { Http = http }, _log, TimeProvider.System)
            .ListenAsync(default);
        (string Certificate, string Key)[] unusable =
        [
            (renewed.Certificate, old.Key),
            (renewed.Certificate[..200], renewed.Key),
            ($"{renewed.Certificate}\n{old.Certificate[..200]}", renewed.Key),
            (renewed.Certificate, ""),
            PairFor("client.example", usage: "1.3.6.1.5.5.7.3.2"),
        ];

        foreach (var (certificate, key) in unusable)
        {
            UpdateSecret(("api.crt", certificate), ("api.key", key));
            Repeat(6, server.Certificate!.Reload);
            Assert.True(await IsServedAsync(server, "old.example", old.Certificate));
        }

        Assert.NotEmpty(_log.With("keeps its previous certificate"));
        UpdateSecret(("api.crt", renewed.Certificate), ("api.key", renewed.Key));
        Repeat(2, server.Certificate!.Reload);
        Assert.True(await IsServedAsync(server, "new.example", renewed.Certificate));
        Assert.False(await IsServedAsync(server, "old.example", renewed.Certificate));
    }

    [ShellFact("true")]
    public async Task A_slow_copy_of_the_token_file_disconnects_no_device()
    {
        var line = LineOf("one").Replace(" read ", " mqtt ", StringComparison.Ordinal).TrimEnd()
            + " mqtt-publish=#\n";
        PrivateFile.Write(Tokens, line, replaces: true);

        // The API's clock stands still, so only this test reloads the file.
        await using var rig = await MqttRig.StartAsync(
            new(new(), "127.0.0.1:0") { Http = new() { Tokens = Tokens } },
            apiTime: _time);
        var registry = rig.Api.Server.Tokens!;
        var device = await rig.ConnectAsync("one");
        var first = LineOf("two");
        (string Text, int Seconds)[] steps =
            [("", 5), (first[..^1], 5), (first, 1), (first + line[..20], 5), (first + line, 2)];

        foreach (var (text, seconds) in steps)
        {
            await File.WriteAllTextAsync(Tokens, text);
            Repeat(seconds, registry.Reload);
            Assert.NotNull(registry.Find("one"));
            Assert.Equal("Success", await device.PublishAsync("a"));
        }

        Assert.NotNull(registry.Find("two"));
        File.Delete(Tokens);
        Repeat(6, registry.Reload);
        Assert.Equal("NotAuthorized", await device.NextAsync());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("invalid")]
    public void A_file_that_stays_unusable_refuses_tokens_and_its_repair_revives_none(string? text)
    {
        PrivateFile.Write(Tokens, LineOf("one"), replaces: true);
        var registry = new TokenRegistry(new(Tokens), _time, _log);
        File.Delete(Tokens);
        if (text is not null)
        {
            PrivateFile.Write(Tokens, text, replaces: true);
        }

        Repeat(5, registry.Reload);
        Assert.NotNull(registry.Find("one"));
        registry.Reload();
        Assert.Null(registry.Find("one"));

        PrivateFile.Write(Tokens, LineOf("two"), replaces: true);
        registry.Reload();
        Assert.Null(registry.Find("one"));
        registry.Reload();
        Assert.NotNull(registry.Find("two"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("invalid")]
    public void A_file_that_keeps_changing_delays_a_revocation_by_30_seconds_at_most(string end)
    {
        PrivateFile.Write(Tokens, LineOf("one"), replaces: true);
        var registry = new TokenRegistry(new(Tokens), _time, _log);

        for (var second = 0; second < 30; second++)
        {
            Assert.NotNull(registry.Find("one"));
            File.WriteAllText(Tokens, LineOf($"new-{second}") + end);
            registry.Reload();
        }

        Assert.Null(registry.Find("one"));
    }

    [ShellFact("test $(uname) = Linux")]
    public async Task A_running_node_reloads_its_certificate_by_itself()
    {
        var (old, renewed) = (PairFor("old.example"), PairFor("new.example"));
        UpdateSecret(("api.crt", old.Certificate), ("api.key", old.Key));
        await using var rig = await ApiRig.StartAsync(new()
        {
            Certificate = Path.Combine(_folder, "api.crt"),
            CertificateKey = Path.Combine(_folder, "api.key"),
        });

        UpdateSecret(("api.crt", renewed.Certificate), ("api.key", renewed.Key));

        await Cluster.UntilAsync(
            () => Task.FromResult(rig.Server.Certificate!.Names.Contains("new.example")),
            () => "The node still uses the old certificate.");
    }

    [Fact]
    public void An_unknown_token_adds_the_complete_new_lines_at_most_once_a_second()
    {
        PrivateFile.Write(Tokens, LineOf("one"), replaces: true);
        var registry = new TokenRegistry(new(Tokens), _time, _log);
        _time.Advance(WatchedFiles.Interval);

        File.WriteAllText(Tokens, LineOf("two") + LineOf("three")[..^1]);
        Assert.NotNull(registry.Find("two"));
        Assert.NotNull(registry.Find("one"));
        File.AppendAllText(Tokens, "\n");
        Assert.Null(registry.Find("three"));
        _time.Advance(WatchedFiles.Interval);
        Assert.NotNull(registry.Find("three"));

        File.WriteAllText(Tokens, LineOf("one"));
        registry.Reload();
        Assert.Null(registry.Find("two"));
    }

    [Fact]
    public async Task A_token_that_is_revoked_during_the_start_never_works()
    {
        PrivateFile.Write(Tokens, LineOf("one") + LineOf("two"), replaces: true);
        var options = new GossipOptions { Listen = null, AllowInMemory = true };
        await using var server = new ApiServer(
            new(options, "127.0.0.1:0") { Http = new() { Tokens = Tokens } }, _log, _time);
        await using var node =
            await GossipNode.StartAsync(options, _log, TimeProvider.System, default);
        new TokenFile(Tokens).Remove("one");

        server.Serve(node, options, _time);

        Assert.Null(server.Tokens!.Find("one"));
        Assert.NotNull(server.Tokens.Find("two"));
    }

    [Fact]
    public void A_long_failure_to_parse_is_retried_and_does_not_end_the_wait_for_a_copy()
    {
        File.WriteAllText(Tokens, "old");
        var isBusy = false;
        var watched = new WatchedFiles<string>(
            new(Tokens, () => [Tokens]),
            (files, _) => isBusy ? throw new IOException("busy") : files[0].ReadText());
        isBusy = true;
        File.WriteAllText(Tokens, "new");
        Repeat(40, () => watched.Reload());
        isBusy = false;

        File.WriteAllText(Tokens, "");
        Assert.False(watched.Reload());
        File.WriteAllText(Tokens, "new");
        Repeat(10, () => watched.Reload());

        Assert.Equal("new", watched.Current);
    }

    /// <summary>Reloads as often as a node does in this time.</summary>
    private static void Repeat(int seconds, Action reload)
    {
        for (var i = 0; i < seconds; i++)
        {
            reload();
        }
    }

    private static string LineOf(string token) =>
        $"{new AccessToken(token, Scope.Read, AccessToken.HashOf(token))}\n";

    private static (string Certificate, string Key) PairFor(
        string host, string usage = "1.3.6.1.5.5.7.3.1")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Returns whether a host name is accepted. Another certificate throws.</summary>
    private static async Task<bool> IsServedAsync(ApiServer server, string host, string pinned)
    {
        using var expected = X509Certificate2.CreateFromPem(pinned);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, shown, _, _) => expected.Equals(shown),
            },
        };
        using var client = new HttpClient(handler);
        client.DefaultRequestHeaders.Host = host;
        using var response = await client.GetAsync($"{server.Address}/healthz");
        return response.StatusCode != HttpStatusCode.MisdirectedRequest;
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return output;
    }

    /// <summary>As the kubelet does it: only the link ..data changes.</summary>
    private void UpdateSecret(params (string Name, string Text)[] files)
    {
        var (version, data) = ($"..{++_versions}", Path.Combine(_folder, "..data"));
        foreach (var (name, text) in files)
        {
            PrivateFile.Write(Path.Combine(_folder, version, name), text, replaces: false);
            if (_versions == 1)
            {
                File.CreateSymbolicLink(Path.Combine(_folder, name), $"..data/{name}");
            }
        }

        File.Delete(data);
        Directory.CreateSymbolicLink(data, version);
    }
}
