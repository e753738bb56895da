using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion.Erasures;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>The number of erasures has no limit, and made-up ones take no lasting room.</summary>
[Row("G14")]
public sealed class ErasureLimitTests
{
    private static readonly SimulatedKeys Ann = new(2);
    private static readonly SimulatedKeys Stranger = new(3);
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);

    private readonly ReplicaRig _rig = new();

    [Fact]
    public async Task The_65537th_erasure_erases()
    {
        var first = ReplicaRig.Write(Ann, 1, null, "secret");
        _rig.Announce(first);

        // Tombstones of deleted entries, as earlier erasures leave them. Only their keys matter.
        var header = first.SignedHeader;
        var form = StatementOf(Ann, first.Dot, first.Id).ToForm();
        var other = first.Header.Log with { Incarnation = 2 };
        var earlier = Enumerable.Range(1, 65_536).Select(seq => new Entry(
            header with
            {
                Header = first.Header with { Log = other, Seq = seq },
                Id = new(new(0, (ulong)seq, 0, 0)),
            },
            form)).ToArray();
        await _rig.Store.CommitAsync(
            new()
            {
                Topic = Topic,
                Number = 1,
                Logs = [new() { Log = other, Floor = 65_537, Head = 65_536, Delivered = 65_536 }],
                Tombstones = [.. earlier],
            },
            1, default);
        _rig.Restart();

        _rig.Announce(Carrier(Ann, first, StatementOf(Ann, first.Dot, first.Id)));

        Assert.True(_rig.Entries[0].IsErased);
        Assert.Equal(65_537, _rig.Stored.ErasureTallies.Sum(tally => tally.Fingerprint.Count));
    }

    [Theory]
    [InlineData(WireLimits.ErasuresPerRequest + 500)]
    public void More_erasures_than_one_request_covers_are_compared_in_parts(int count)
    {
        var peer = new ReplicaRig();
        var log = new List<Entry>();
        while (log.Count < count)
        {
            log.Add(ReplicaRig.Write(Ann, log.Count + 1, log.LastOrDefault(), "secret"));
        }

        // Each side lacks some, at the start, at the limit of a request, and at the end.
        long[] lackedHere = [1, WireLimits.ErasuresPerRequest, 4200, count];
        _rig.Announce([.. log.Select(e => lackedHere.Contains(e.Dot.Seq) ? e : Erased(e))]);
        peer.Announce([.. log.Select(e => e.Dot.Seq is > 9 and < 99 ? e : Erased(e))]);
        _rig.Told.Clear();
        _rig.Tell(new Signal.DigestsReceived(new(1), Topic, new(1, true), []) { Erasures = 1 });

        var received = 0;
        for (var i = 0; i < _rig.Told.Count; i++)
        {
            if (_rig.Told[i] is Signal.Send(_, GossipMessage.ErasureRequest request))
            {
                peer.Say(request);
                var page = (GossipMessage.ErasureResponse)((Signal.Send)peer.Told[^1]).Message;
                received += page.Tombstones.Length;
                _rig.Say(page);
            }
        }

        Assert.Single(_rig.Told.OfType<Signal.CaughtUp>());
        Assert.Equal(count, _rig.Entries.Count(entry => entry.IsErased));
        Assert.InRange(received, lackedHere.Length, 8 * WireLimits.ErasuresPerRange);

        static Entry Erased(Entry entry) =>
            entry with { PayloadList = StatementOf(Ann, entry.Dot, entry.Id).ToForm() };
    }

    [Fact]
    public void Erasures_of_entries_that_do_not_exist_fill_nothing()
    {
        var carriers = new List<Entry>();
        for (var i = 1; i <= RecentErasures.Max + 100; i++)
        {
            var slot = new Dot(new(Stranger.Self, 1, InvitationId.None), i % 2 == 0 ? 1 : 9 * i);
            var madeUp = StatementOf(Stranger, slot, new(new(1, (ulong)i, 0, 0)));
            carriers.Add(Carrier(Stranger, carriers.LastOrDefault(), madeUp));
        }

        _rig.Announce([.. carriers]);

        Assert.Empty(_rig.Stored.ErasureTallies);
        Assert.Equal(RecentErasures.Max, _rig.Stored.Erasures.Length);
        Assert.Equal(1, _rig.Refused[RefusalCode.QueueFull]);

        // An honest erasure still waits for its entry, also across a restart.
        var secret = ReplicaRig.Write(Ann, 1, null, "secret");
        _rig.Announce(Carrier(Ann, secret, StatementOf(Ann, secret.Dot, secret.Id)));
        _rig.Restart();
        _rig.Announce(secret);
        Assert.True(_rig.Entries.Single(entry => entry.Id == secret.Id).IsErased);
    }

    [Fact]
    public void Erasures_past_a_fork_are_not_compared()
    {
        var first = ReplicaRig.Write(Ann, 1, null, "kept");
        var second = ReplicaRig.Write(Ann, 2, first, "secret");
        _rig.Announce(first, second, Carrier(Ann, second, StatementOf(Ann, second.Dot, second.Id)));
        Assert.NotEqual(UInt128.Zero, Root);

        _rig.Announce(ReplicaRig.Write(Ann, 2, first, "another"));
        Assert.Equal(UInt128.Zero, Root);

        _rig.Restart();
        Assert.Equal(UInt128.Zero, Root);
    }

    private UInt128 Root => _rig.Told.OfType<Signal.ErasuresChanged>().Last().Root;

    private static Erasure StatementOf(SimulatedKeys by, Dot dot, EntryId id) =>
        new(dot, id, by.Self, by.Sign(Erasure.StatementOf(id)));

    private static Entry Carrier(SimulatedKeys by, Entry? prev, Erasure erasure)
    {
        var list = EntryFormat.EncodePayloads([new Payload(erasure.Encode())]);
        var header = ReplicaRig.Write(by, (prev?.Header.Seq ?? 0) + 1, prev, "").Header with
        {
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
            Erases = true,
        };
        return Entry.Sign(header, list, by);
    }
}
