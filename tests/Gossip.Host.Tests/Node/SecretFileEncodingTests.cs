using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Keys;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>Passphrases, tokens and secrets in files that are not plain UTF-8.</summary>
[Slow]
public sealed class SecretFileEncodingTests : IDisposable
{
    private const string Text = "Grüße aus Köln!";

    private readonly string _data =
        Directory.CreateTempSubdirectory("gossip-encoding-tests-").FullName;

    private string KeyPath => Path.Combine(_data, KeyFile.Name);

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Theory]
    [InlineData("latin1", Text)]
    [InlineData("utf-16", "\uFEFF" + Text)]
    [InlineData("utf-16", "only ASCII letters")]
    [InlineData("utf-8", "twelve characters\uFFFD")]
    public async Task A_passphrase_that_is_not_UTF8_encrypts_no_key(string encoding, string text)
    {
        var file = Write("p", Encoding.GetEncoding(encoding).GetBytes(text));

        var (code, _, error) = await KeyAsync("new", "--passphrase-file", file);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("not valid UTF-8", error, StringComparison.Ordinal);
        Assert.False(File.Exists(KeyPath));
    }

    [Fact]
    public void A_byte_order_mark_is_not_part_of_the_passphrase()
    {
        var file = Write("p", Encoding.UTF8.GetBytes($"\uFEFF{Text}\r\n"));
        var did = WriteEarlierKey(Encoding.UTF8.GetBytes(Text));

        using var key = KeyFile.LoadOrCreate(_data, Passphrase.FromFile(file));

        Assert.Equal((did, null), ($"{key.Self}", key.Warning));
    }

    [Theory]
    [InlineData("latin1", Text)]
    [InlineData("utf-16", "\uFEFF" + Text)]
    [InlineData("utf-8", "\uFEFF" + Text)]
    [InlineData("utf-8", "\uFEFFeleven long")]
    public async Task A_key_of_an_earlier_release_opens_with_a_warning(string encoding, string text)
    {
        var bytes = Encoding.GetEncoding(encoding).GetBytes(text);
        var did = WriteEarlierKey(bytes);

        var (code, output, error) = await KeyAsync("--passphrase-file", Write("p", bytes));

        Assert.Equal((ExitCode.Done, $"{did}\n"), (code, output));
        Assert.EndsWith(
            $"gossip key encrypt --data {_data} --passphrase-file OLD --new-passphrase-file NEW\n",
            error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_logs_the_warning_and_the_suggested_command_ends_it()
    {
        var old = Write("old", Encoding.Latin1.GetBytes(Text));
        var next = Write("new", Encoding.UTF8.GetBytes(Text));
        var did = WriteEarlierKey(Encoding.Latin1.GetBytes(Text));
        using var log = new CapturedLog();
        var node = await GossipNode.StartAsync(
            new() { Listen = null, DataDirectory = _data, KeyPassphraseFile = old },
            log, TimeProvider.System, default);
        await node.DisposeAsync();

        var result = await KeyAsync(
            "encrypt", "--passphrase-file", old, "--new-passphrase-file", next);

        Assert.Single(log.LinesWith($"Warning: {KeyPath} should be encrypted again."));
        Assert.Equal((ExitCode.Done, $"{did}\n", ""), result);
        using var key = ECDsa.Create();
        key.ImportFromEncryptedPem(await File.ReadAllTextAsync(KeyPath), Text);
    }

    [Fact]
    public void Token_and_secret_files_are_read_in_any_Unicode_encoding_and_line_ending()
    {
        var (secret, token) = (new byte[32], AccessToken.Draw());
        var line = new AccessToken("one", Scope.Read, AccessToken.HashOf(token));
        (string Text, Action<string> Check)[] files =
        [
            (token, path => Assert.Equal(token, ApiEndpoint.ReadToken(path))),
            ($"# note\n{line}", path => Assert.Single(new TokenFile(path).Read())),
            (Convert.ToBase64String(secret),
                path => Assert.Equal(secret, MemberSecret.Read(path))),
        ];

        foreach (var (text, check) in files)
        {
            Assert.All(SavedForms.Of($"{text}\n"), bytes => check(Write("f", bytes)));
        }
    }

    [Fact]
    public void A_token_file_opens_with_a_comment_in_another_encoding()
    {
        var line = new AccessToken("one", Scope.Read, AccessToken.HashOf(AccessToken.Draw()));

        var file = new TokenFile(Write("f", Encoding.Latin1.GetBytes($"# {Text}\n{line}\n")));

        Assert.Single(file.Read());
    }

    /// <summary>Encrypts as release 50a6274 did, but with one iteration to save time.</summary>
    private string WriteEarlierKey(byte[] passphraseFile)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        PrivateFile.Write(
            KeyPath,
            key.ExportEncryptedPkcs8PrivateKeyPem(
                Encoding.UTF8.GetString(passphraseFile),
                new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1)),
            replaces: false);
        using var signer = new P256Signer(key);
        return $"{signer.Self}";
    }

    private string Write(string name, byte[] content)
    {
        var path = Path.Combine(_data, name);
        PrivateFile.Write(path, "", replaces: true);
        File.WriteAllBytes(path, content);
        return path;
    }

    private Task<(int Code, string Output, string Error)> KeyAsync(params string[] arguments) =>
        InProcess.RunAsync(["key", .. arguments, "--data", _data]);
}
