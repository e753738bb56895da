using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Keys;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Hostile;

/// <summary>What does a node say that cannot start? One code, and what to do about it.</summary>
[Row("F8")]
[Slow]
public sealed class StartTroubleTests
{
    [Fact]
    public async Task A_second_node_in_one_directory_is_refused()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await RefusedAsync(cluster, "a", "directory-in-use", null);
        await Cluster.PublishAsync(node, "the first goes on");
    }

    [Theory]
    [InlineData("garbage", "key-invalid")]
    [InlineData("rsa", "key-invalid")]
    [InlineData("exposed", "key-exposed")]
    public async Task A_wrong_key_file_is_refused_and_left_alone(string what, string code)
    {
        await using var cluster = new Cluster();
        var file = Path.Combine(
            Directory.CreateDirectory(cluster.DirectoryOf("a")).FullName, KeyFile.Name);
        using var rsa = RSA.Create(2048);
        using var keys = P256Signer.Generate();
        var content = what switch
        {
            "garbage" => "not a key at all",
            "rsa" => rsa.ExportPkcs8PrivateKeyPem(),
            _ => keys.ToPem(null),
        };
        await File.WriteAllTextAsync(file, content);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(file, what == "exposed"
                ? UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead
                : UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        var refusal = await RefusedAsync(cluster, "a", code, null);
        Assert.Contains(file, refusal.Message);
        Assert.Equal(content, await File.ReadAllTextAsync(file));
    }

    /// <summary>It would sign with one key and show its peers another.</summary>
    [Fact]
    public async Task A_key_that_makes_no_certificate_is_refused()
    {
        await using var cluster = new Cluster();
        using var own = P256Signer.Generate();
        var options = new GossipOptions { DataDirectory = cluster.DirectoryOf("a") };
        var refusal = await Assert.ThrowsAsync<GossipException>(() => GossipNode.StartAsync(
            options, new() { Signer = new RemoteKeys(own) }, NullLoggerFactory.Instance,
            TimeProvider.System, CancellationToken.None));
        Assert.Equal("key-uncertified", refusal.Code);
        Assert.Contains(nameof(RemoteKeys), refusal.Message);
        Assert.False(Directory.Exists(cluster.DirectoryOf("a")));

        var transport = new TcpTransport(own, new(), new(), TimeProvider.System);
        refusal = await Assert.ThrowsAsync<GossipException>(() => GossipNode.StartAsync(
            options, new() { Transport = transport }, NullLoggerFactory.Instance,
            TimeProvider.System, CancellationToken.None));
        Assert.Equal("key-uncertified", refusal.Code);
    }

    [Theory]
    [InlineData("garbage", "store-corrupt")]
    [InlineData("newer", "store-newer")]
    public async Task A_store_that_cannot_be_read_is_refused_and_left_alone(
        string what, string code)
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await Cluster.PublishAsync(node, "before");
        await cluster.StopAsync(node);
        var file = Path.Combine(cluster.DirectoryOf("a"), SqliteStore.FileName);
        var bytes = await File.ReadAllBytesAsync(file);

        // Bytes 60 to 63 of an SQLite file are the number of its schema.
        var spoilt = what == "garbage"
            ? RandomNumberGenerator.GetBytes(bytes.Length)
            : [.. bytes[..60], 0, 0, 9, 9, .. bytes[64..]];
        await File.WriteAllBytesAsync(file, spoilt);
        var refusal = await RefusedAsync(cluster, "a", code, null);
        Assert.Contains(file, refusal.Message);
        Assert.Equal(spoilt, await File.ReadAllBytesAsync(file));

        await File.WriteAllBytesAsync(file, bytes);
        node = await cluster.StartAsync("a", null);
        Assert.Equal(["before"], await Cluster.ReadAllAsync(node));
    }

    /// <summary>An empty store beside it would look like lost entries.</summary>
    [Fact]
    public async Task A_directory_whose_entries_are_in_a_former_journal_is_refused()
    {
        await using var cluster = new Cluster();
        var journal = Path.Combine(
            Directory.CreateDirectory(cluster.DirectoryOf("a")).FullName, "journal.db");
        await File.WriteAllTextAsync(journal, "entries");
        var refusal = await RefusedAsync(cluster, "a", "directory-unusable", null);
        Assert.Contains("journal.db", refusal.Message);
        Assert.False(File.Exists(Path.Combine(cluster.DirectoryOf("a"), SqliteStore.FileName)));
    }

    [Fact]
    public async Task Every_invalid_option_is_named_at_once()
    {
        await using var cluster = new Cluster();
        var refusal = await RefusedAsync(cluster, "a", "options-invalid", o => o with
        {
            Network = "",
            Listen = "nowhere",
            Bootstrap = ["host:99999"],
            Times = new() { RoundInterval = TimeSpan.Zero },
            Sizes = new() { FrameBytesMax = 7, MailboxMax = -1 },
        });
        foreach (var named in new[]
        {
            "network:", "'nowhere'", "'host:99999'", "round-interval", "frame-bytes-max",
            "mailbox-max",
        })
        {
            Assert.Contains(named, refusal.Message);
        }
    }

    [Fact]
    public async Task An_address_in_use_is_refused_and_the_directory_is_free_again()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var refusal = await RefusedAsync(
            cluster, "b", "address-unusable", o => o with { Listen = node.Address });
        Assert.Contains(node.Address!, refusal.Message);
        await cluster.StartAsync("b", null);
    }

    [Fact]
    public async Task What_cannot_be_published_is_refused_by_name()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var small = new Payload(new byte[1]);
        var large = new Payload(new byte[new GossipLimitOptions().PayloadBytesMax + 1]);
        await FailsAsync("payload-too-large", () => Publish(large));
        await FailsAsync("payloads-none", () => Publish());
        await FailsAsync("payloads-too-many", () => Publish(
            [.. Enumerable.Repeat(small, ProtocolLimits.PayloadsPerEntryMax + 1)]));
        await FailsAsync("topic-unknown", () => node.PublishAsync(
            new("elsewhere"), [small], CancellationToken.None));
        await FailsAsync("topic-unknown", () => node.ReadAsync(
            new("elsewhere"), 0, 1, CancellationToken.None));
        await Publish(small);

        Task Publish(params Payload[] payloads) =>
            node.PublishAsync(Cluster.Topic, [.. payloads], CancellationToken.None);
    }

    private static Task<GossipException> RefusedAsync(
        Cluster cluster, string name, string code, Func<GossipOptions, GossipOptions>? with) =>
        FailsAsync(code, () => cluster.StartAsync(name, with));

    private static async Task<GossipException> FailsAsync(string code, Func<Task> act)
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(act);
        Assert.Equal(code, refusal.Code);
        return refusal;
    }

    /// <summary>Signs elsewhere, as a hardware module does.</summary>
    private sealed class RemoteKeys(P256Signer keys) : ISigner
    {
        public Did Self => keys.Self;

        public byte[] Sign(EntryId id) => keys.Sign(id);

        public bool Verify(Did author, EntryId id, ReadOnlySpan<byte> signature) =>
            keys.Verify(author, id, signature);
    }
}
