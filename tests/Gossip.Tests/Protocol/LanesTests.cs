using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Who gets an entry pushed, and who a head only?</summary>
[Row("B11")]
public sealed class LanesTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);
    private static readonly SimulatedKeys Author = new(7);
    private static readonly Entry First = ReplicaRig.Write(Author, 1, null, "first");
    private static readonly Entry Second = ReplicaRig.Write(Author, 2, First, "second");

    private readonly ReplicaRig _rig = new();

    public LanesTests() => SubscribeAll();

    private void SubscribeAll()
    {
        for (var link = 2; link <= 4; link++)
        {
            Subscribe(link, Some.Author(link));
        }
    }

    [Fact]
    public void What_is_new_goes_on_to_all_others_before_it_is_stored()
    {
        _rig.IsDiskBusy = true;
        Push(2, First);

        Assert.Equal([1, 3, 4], Receivers<GossipMessage.Announcement>());
    }

    [Fact]
    [Row("B14")]
    public void A_field_of_a_later_version_is_relayed_byte_for_byte()
    {
        byte[] bytes = [.. First.SignedHeader.HeaderBytes.Span, 0xa0, 0x06, 42]; // Field 100.
        Assert.True(EntryFormat.TryDecodeHeader(bytes, out var header));
        var id = EntryId.Of(bytes);
        Push(2, First with { SignedHeader = new(header, id, bytes, Author.Sign(id)) });
        Assert.Equal(bytes, Relayed().Single().SignedHeader.HeaderBytes.ToArray());
    }

    [Fact]
    public void Of_many_entries_that_are_verified_together_a_forged_one_alone_is_dropped()
    {
        Push(2, First);
        _rig.Told.Clear();
        List<Entry> many = [Second];
        while (many.Count < 20)
        {
            many.Add(ReplicaRig.Write(Author, many.Count + 2, many[^1], "more"));
        }

        var forged = many[7] = many[7] with
        {
            SignedHeader = many[7].SignedHeader with { Signature = First.SignedHeader.Signature },
        };
        Choose(2, new GossipMessage.Announcement(Topic, [.. many], []));
        Assert.Equal(many.Except([forged]), Relayed());
    }

    [Fact]
    public void The_first_entry_of_a_log_goes_to_the_nearest_and_to_one_more()
    {
        for (var link = 5; link <= 9; link++)
        {
            Subscribe(link, Some.Author(link), milliseconds: 10 - link);
        }

        Push(2, First);
        var first = Receivers<GossipMessage.Announcement>();
        Push(2, Second);

        Assert.Equal(4, first.Length);
        Assert.Superset(new HashSet<long> { 1, 8, 9 }, first.ToHashSet()); // 1 takes no time.
        Assert.Equal(first, Receivers<GossipMessage.Announcement>());
    }

    [Fact]
    public void An_author_among_the_peers_reaches_them_itself()
    {
        Subscribe(5, Author.Self);
        Push(5, First);

        Assert.Empty(Receivers<GossipMessage.Announcement>());
    }

    [Fact]
    public void An_entry_whose_signature_is_wrong_goes_nowhere()
    {
        var signed = First.SignedHeader;
        Push(2, First with { SignedHeader = signed with { Signature = new byte[64] } });

        Assert.Empty(Receivers<GossipMessage.Announcement>());
    }

    [Fact]
    public void Whoever_brings_the_second_copy_is_choked_once()
    {
        Push(2, First);
        Push(3, First);
        Push(2, Second);
        Push(3, Second);
        Push(2, First);

        Assert.Equal([3], Receivers<GossipMessage.Choke>());
    }

    [Fact]
    public void With_two_sources_the_second_stays_though_it_is_slower_and_is_replaced_when_it_dies()
    {
        _rig.Options = _rig.Options with { Mesh = new() { Sources = 2 } };
        _rig.Restart();
        SubscribeAll();
        Push(2, First);
        Push(2, Second);
        Push(3, First);
        Push(3, Second);
        Push(4, First);
        Assert.Equal([4], Receivers<GossipMessage.Choke>());

        _rig.Tell(new Signal.PeerDown(new(3), "connection reset"));
        Assert.Contains(4, Receivers<GossipMessage.Unchoke>());
    }

    [Fact]
    public void A_peer_gets_what_it_chose()
    {
        Choose(3, new GossipMessage.Choke(Topic, [First.Header.Log]));
        Push(2, First);
        Assert.Equal([1, 3, 4], Receivers<GossipMessage.Announcement>());

        Choose(3, new GossipMessage.Choke(Topic, [First.Header.Log]));
        Push(2, Second);
        Assert.Equal([1, 4], Receivers<GossipMessage.Announcement>());

        Choose(3, new GossipMessage.Unchoke(Topic, [First.Header.Log]));
        Push(2, ReplicaRig.Write(Author, 3, Second, "third"));
        Assert.Equal([1, 3, 4], Receivers<GossipMessage.Announcement>());
    }

    [Fact]
    public void One_peer_is_unchoked_whose_head_names_what_no_push_brought()
    {
        ShowHead(3, 1);
        ShowHead(4, 1);
        Wait();
        Assert.Equal([3], Receivers<GossipMessage.Unchoke>());

        Subscribe(5, Author.Self);
        ShowHead(4, 2);
        Wait();
        Assert.Empty(Receivers<GossipMessage.Unchoke>());
    }

    [Fact]
    public void Who_brings_what_another_only_named_is_the_source_from_now_on()
    {
        ShowHead(3, 1);
        ShowHead(4, 1);
        Wait();
        Assert.Equal([3], Receivers<GossipMessage.PullRequest>());

        Wait();
        Wait();
        var second = _rig.Told.OfType<Signal.Send>().Single(
            send => send.Message is GossipMessage.PullRequest);
        Assert.Equal(4, second.Link.Number);

        var request = ((GossipMessage.PullRequest)second.Message).Request;
        Choose(4, new GossipMessage.PullResponse(Topic, request, [First], [], []));
        Assert.Equal([First], Relayed()); // The nodes below lack it too.
        Assert.Equal([4], Receivers<GossipMessage.Unchoke>());
    }

    [Fact]
    public void People_are_told_who_was_first_and_who_gets_what()
    {
        Choose(3, new GossipMessage.Choke(Topic, [First.Header.Log]));
        Push(2, First);
        Choose(3, new GossipMessage.Choke(Topic, [First.Header.Log]));
        Choose(4, new GossipMessage.Prune(Topic, TimeSpan.FromMinutes(1)));
        _rig.Tell(new Signal.ListLanes(Topic, new(1)));

        Assert.Equal(
            [(true, 0, 1, 0), (true, 1, 0, 0), (true, 0, 0, 1), (false, 0, 0, 1)],
            _rig.Lanes.Select(lane => (lane.IsInMesh, lane.First, lane.Entries, lane.Heads)));
    }

    /// <summary>On a slow line each further answer delays the others.</summary>
    [Fact]
    public void A_late_entry_is_asked_of_one_more_peer_after_each_wait_and_the_waits_grow()
    {
        ShowHead(2, 1);
        ShowHead(3, 1);
        ShowHead(4, 1);
        var asked = new List<(int, long)>();
        for (var i = 0; i < 12; i++)
        {
            Wait();
            asked.AddRange(Receivers<GossipMessage.PullRequest>().Select(link => (i, link)));
        }

        Assert.Equal([(0, 2), (2, 3), (10, 4)], asked);
    }

    [Fact]
    public void Where_entries_are_small_the_first_waits_do_not_grow()
    {
        Push(1, First);
        Array.ForEach([2, 3, 4], link => ShowHead(link, 2));
        var asked = new List<int>();
        for (var i = 0; i < 12; i++)
        {
            Wait();
            asked.AddRange(Receivers<GossipMessage.PullRequest>().Select(_ => i));
        }

        Assert.Equal([0, 2, 4], asked);
    }

    [Fact]
    public void When_the_source_dies_all_others_push_again()
    {
        Push(2, First);
        Push(3, First);
        Push(4, First);
        Receivers<GossipMessage.Choke>();
        _rig.Tell(new Signal.PeerDown(new(2), "connection reset"));

        Assert.Equal([3, 4], Receivers<GossipMessage.Unchoke>());
    }

    [Fact]
    public void When_the_only_peer_dies_that_ever_pushed_a_log_all_others_are_asked()
    {
        Push(2, First);
        _rig.Tell(new Signal.PeerDown(new(2), "connection reset"));

        Assert.Equal([1, 3, 4], Receivers<GossipMessage.Unchoke>());
    }

    [Fact]
    public void Logs_that_only_a_liar_knows_take_little_room()
    {
        for (var log = 1; log <= 5000; log++)
        {
            _rig.Tell(new Signal.DigestsReceived(
                new(3), Topic, null, [new(Some.Log(9, (ulong)log), Slots(1), 7, null, 7)]));
        }

        Wait();
        Assert.InRange(Receivers<GossipMessage.Unchoke>().Length, 1, 1024);
    }

    private static Holdings Slots(long head) => new(1, head, IntervalSet.Empty);

    private void Subscribe(int link, Did did, int milliseconds = 100) =>
        _rig.Tell(new Signal.Subscribed(new(link), did, Topic, true)
        {
            RoundTrip = TimeSpan.FromMilliseconds(milliseconds),
        });

    private IEnumerable<Entry> Relayed() => _rig.Told.OfType<Signal.Send>()
        .Select(send => send.Message).OfType<GossipMessage.Announcement>()
        .SelectMany(said => said.Entries).Distinct();

    private void Push(int link, Entry entry) =>
        Choose(link, new GossipMessage.Announcement(Topic, [entry], []));

    private void Choose(int link, GossipMessage message) =>
        _rig.Tell(new Signal.Received(new(link), Some.Author(link), message, 1));

    private void ShowHead(int link, long head) => _rig.Tell(new Signal.DigestsReceived(
        new(link), Topic, null, [new(First.Header.Log, Slots(head), 7, null, 7)]));

    /// <summary>For as long as a push may take.</summary>
    private void Wait() => _rig.Pass(new GossipTimeoutOptions().PullGrace);

    /// <summary>The links on which such messages were sent since the last time.</summary>
    private long[] Receivers<T>()
        where T : GossipMessage
    {
        long[] links =
        [
            .. _rig.Told.OfType<Signal.Send>().Where(send => send.Message is T)
                .Select(send => send.Link.Number),
        ];
        _rig.Told.Clear();
        return links;
    }
}
