using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Wire;

/// <summary>Is what docs/internals/protocol.md tells other languages true?</summary>
[Slow]
public sealed partial class ProtocolPageTests
{
    private const int Process = 4711;
    private static readonly string Page = SourceTree.Read("docs/internals/protocol.md");
    private static readonly byte[] Nonce = [.. Enumerable.Range(0, 16).Select(i => (byte)i)];

    private static GossipMessage.Hello Hello => (GossipMessage.Hello)Assert
        .IsType<DecodeResult.Read>(
            MessageCodec.Decode(Example("hello"), null, new GossipLimitOptions())).Message;

    [Fact]
    public void The_bytes_before_a_session_are_those_that_nodes_read_and_write()
    {
        var peer = Hello.From;
        var address = RemoteAddress.Of(peer, "", Process);
        Assert.Equal(Example("greeting"), new LocalGreeting(peer, "", Process).Encode(Nonce));

        var association = RemotePdu.Read(Example("associate"));
        Assert.Equal((address, (ulong)Process), (association.Origin, association.OriginUid));
        var envelope = RemotePdu.Read(Example("envelope"));
        var node = Akka.Actor.Address.Parse(
            Encoding.UTF8.GetString(envelope.Recipient.Span).Split("/user")[0]);
        var filter = new MessageFilter(
            new("gossip", node.System, node.Host, node.Port), address, isMember: false);
        Assert.True(filter.Allows(association));
        Assert.True(filter.Allows(envelope));
    }

    [Fact]
    public void The_entry_is_signed_and_hashed_as_the_page_says()
    {
        var header = Example("header");
        Assert.True(EntryFormat.TryDecodeHeader(header, out var read));
        Assert.Equal(
            (new TopicName("news"), Hello.From, 1L),
            (new TopicName("news") is var news && TopicId.OfPublic(news) == read.Topic
                ? news : default, read.Log.Author, read.Seq));
        Assert.Equal(Hash.OfBytes(Example("payloads")), read.PayloadHash);
        var payload = Assert.Single(EntryFormat.DecodePayloads(Example("payloads")));
        Assert.Equal("hello", Encoding.UTF8.GetString(payload.Data.Span));

        var id = EntryId.Of(header);
        Assert.Equal($"{id}", Convert.ToHexStringLower(Example("id")));
        using var keys = P256Signer.Generate();
        Assert.True(keys.Verify(Hello.From, id, Example("signature")));
        var row = new LogDigest(
            read.Log, new(1, 1, IntervalSet.Empty), id.Hash.Prefix, null,
            LogDigest.DigestOf(id, [], null));
        Assert.Equal($"{LogDigest.Root([row])}", Convert.ToHexStringLower(Example("root")));
    }

    /// <summary>It publishes, and gets what was there and what comes; a round ends equal.</summary>
    [PythonFact]
    public async Task The_peer_in_Python_is_one()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("node", null);
        await Cluster.PublishAsync(node, "before");
        using var python = System.Diagnostics.Process.Start(new ProcessStartInfo(
            "python3", [Path.Combine(SourceTree.Samples, "peer.py"), node.Address!,
                "news", "hello from Python", "--network", RigDefaults.Network])
        {
            RedirectStandardOutput = true,
        })!;
        try
        {
            string[] lines = [await NextAsync(), await NextAsync()];
            Assert.Equal(["before", "hello from Python"], lines.Order());
            await Cluster.UntilAsync(
                async () => (await Cluster.ReadAllAsync(node)).Count == 2
                    && node.Status().Counters["rounds-equal"] > 0,
                () => string.Join("; ", node.Status().RecentRefusals));
            await Cluster.PublishAsync(node, "after");
            Assert.Equal("after", await NextAsync());
            Assert.Empty(node.Status().RecentRefusals);
        }
        finally
        {
            python.Kill();
        }

        async Task<string> NextAsync() =>
            (await python.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1)))
                ?.Split(' ', 2)[1] ?? "it ended";
    }

    private static byte[] Example(string name) => Convert.FromHexString(string.Concat(
        Fence().Matches(Page).Single(match => match.Groups[1].Value == name)
            .Groups[2].Value.Split('\n')));

    [GeneratedRegex("```hex (\\w+)\n([0-9a-f\n]+)```")]
    private static partial Regex Fence();

    /// <summary>A test that runs Python; skipped where there is none.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class PythonFactAttribute : FactAttribute
    {
        public PythonFactAttribute() => Skip =
            Array.TrueForAll(["python3", "openssl"], program => Environment
                .GetEnvironmentVariable("PATH")!.Split(':')
                .Any(folder => File.Exists(Path.Combine(folder, program))))
                ? null
                : "There is no Python 3 with openssl.";
    }
}
