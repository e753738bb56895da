using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Simulation.Scenarios;
using Gossip.Tests.Hostile;

namespace Gossip.Tests.Nodes;

/// <summary>Entity states follow an erasure that takes effect after its carrier was read.</summary>
[Row("G14")]
[Slow]
public sealed class LateErasureTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_erasure_that_a_later_key_rotation_permits_reaches_the_state(bool isRunning)
    {
        await using var nodes = new Cluster();
        using var author = P256Signer.Generate();
        using var successor = P256Signer.Generate();
        var secret = new Forge(author).Write(1, EntryId.None, await EventAsync(nodes, "secret"));
        var node = await nodes.StartAsync("node", null);
        var notes = await AttachAsync(node);
        await PushAsync(node, secret, CarrierOf(secret, successor));
        await ExpectAsync(notes, changes: 1);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors().Single().Position == 2), () => "no carrier");
        if (!isRunning)
        {
            await nodes.StopAsync(node);
            node = await nodes.StartAsync("node", null);
        }

        await PushAsync(node, RotationAfter(secret, author, successor));

        await ExpectAsync(isRunning ? notes : await AttachAsync(node), changes: 0);
    }

    private static Task<IReplicatedEntities<Notebook>> AttachAsync(GossipNode node) =>
        node.AttachEntitiesAsync(Cluster.Topic, new Notebook(), default);

    private static Task ExpectAsync(IReplicatedEntities<Notebook> notes, int changes) =>
        Cluster.UntilAsync(
            async () => (await notes.InspectAsync("17", default)).Changes == changes,
            () => $"the entity does not have {changes} changes");

    /// <summary>Returns the payload list of an event, as another node writes it.</summary>
    private static async Task<byte[]> EventAsync(Cluster nodes, string word)
    {
        var source = await nodes.StartAsync("source", o => o with { DataDirectory = null });
        await (await AttachAsync(source)).AskAsync<Notes>("17", new Note(word), default);
        var written = await source.ReadAsync(Cluster.Topic, 0, 1, default);
        return written[0].Entry.PayloadList.ToArray();
    }

    private static async Task PushAsync(GossipNode node, params Entry[] entries)
    {
        await using var peer = await HostilePeer.MeetAsync(node);
        await peer.PushAsync(entries);
        await Cluster.UntilAsync(
            async () => await node.FindAsync(entries[^1].Id, default) is not null,
            () => $"{entries[^1].Dot} is not stored");
    }

    private static Entry CarrierOf(Entry erased, P256Signer by)
    {
        var erasure = new Erasure(
            erased.Dot, erased.Id, by.Self, by.Sign(Erasure.StatementOf(erased.Id)));
        var list = EntryFormat.EncodePayloads([new Payload(erasure.Encode())]);
        return Entry.Sign(
            new Forge(by).Write(1, EntryId.None, list).Header with { Erases = true }, list, by);
    }

    private static Entry RotationAfter(Entry last, P256Signer author, P256Signer successor)
    {
        var end = last.Header with
        {
            Seq = last.Header.Seq + 1,
            Prev = last.Id,
            PayloadCount = 0,
            PayloadBytes = 0,
            PayloadHash = Hash.OfBytes([]),
            IsEnd = true,
        };
        var signature = successor.Sign(KeyRotationStatement.StatementOf(end));
        return Entry.Sign(
            end with { Statement = new(successor.Self, signature) }, Array.Empty<byte>(), author);
    }
}
