using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>
/// An author has continued its log from an old disk, and the beginning of the older branch is
/// deleted everywhere.
/// </summary>
[Row("G5")]
public sealed class HiddenForkTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);
    private static readonly Link Session = new(2);
    private static readonly Did Author = new SimulatedKeys(0).Self;
    private static readonly Did Holder = new SimulatedKeys(5).Self;

    /// <summary>The log as it was before the restore.</summary>
    private readonly List<Entry> _older = WriteBranch(fork: 13, last: 12, at: 2000).Written;

    private LogId Log => _older[0].Dot.Log;

    [Fact]
    public void A_holder_finds_the_first_slot_of_the_newer_branch_wherever_it_lies()
    {
        for (var fork = 1; fork <= 9; fork++)
        {
            var newer = WriteBranch(fork, last: 9, at: 3000).Written;
            var holder = HoldWithGap(newer, _older[11]);

            Connect(holder, Author);

            var evidence = Assert.Single(EvidenceFrom(holder));
            Assert.Equal(newer[fork - 1].SignedHeader, evidence.Lower);
            Assert.Equal(_older[11].SignedHeader, evidence.Higher);
        }
    }

    [Fact]
    public void A_gap_in_one_branch_is_no_evidence()
    {
        var holder = HoldWithGap(_older[..4], _older[11]);

        Connect(holder, Author);

        Assert.Empty(EvidenceFrom(holder));
    }

    [Fact]
    public void A_holder_searches_below_a_closure_after_its_restart()
    {
        var newer = WriteBranch(fork: 3, last: 6, at: 3000).Written;
        var holder = Hold([.. newer, _older[6]]);
        Assert.Equal(6, holder.ClosedAt(Log));

        holder.Restart();
        Connect(holder, Author);

        Assert.Equal(newer[2].SignedHeader, Assert.Single(EvidenceFrom(holder)).Lower);
    }

    [Fact]
    public void A_holder_repeats_its_evidence_until_the_author_has_closed_the_log()
    {
        var holder = HoldWithGap(WriteBranch(fork: 3, last: 6, at: 3000).Written, _older[11]);
        Connect(holder, Author);
        holder.Pass(TimeSpan.FromMinutes(1));
        Assert.Equal(2, EvidenceFrom(holder).Count);

        holder.Announce(ProofFrom(Show(EvidenceFrom(holder)[1], new ReplicaRig())));
        holder.Pass(TimeSpan.FromMinutes(1));

        Assert.Equal(3, holder.ClosedAt(Log));
        Assert.Equal(2, EvidenceFrom(holder).Count);
    }

    [Fact]
    public void A_holder_of_more_entries_lowers_the_closure_that_another_has_caused()
    {
        var newer = WriteBranch(fork: 3, last: 6, at: 3000).Written;
        var author = Show(EvidenceOf(newer[4], _older[11]), new ReplicaRig());
        var holder = Hold(newer);
        Connect(holder, Author);

        holder.Announce(ProofFrom(author));
        Show(Assert.Single(EvidenceFrom(holder)), author);

        Assert.Equal(3, author.ClosedAt(Log));
    }

    [Fact]
    public void A_basic_author_gets_no_evidence()
    {
        var holder = HoldWithGap(WriteBranch(fork: 3, last: 6, at: 3000).Written, _older[11]);

        holder.Tell(SubscriptionOf(Author) with { IsBasic = true, GuardingInstance = null });

        Assert.Empty(EvidenceFrom(holder));
    }

    [Fact]
    public void An_author_that_has_restarted_finds_the_fork_in_its_own_store()
    {
        var author = WriteBranch(fork: 3, last: 6, at: 3000);
        author.Draw = () => 8;
        author.Restart();

        GiveUpGapBelow(_older[11], author);

        Assert.Equal(3, author.ClosedAt(Log));
    }

    [Fact]
    public void An_author_that_has_deleted_its_branch_remembers_where_this_run_began()
    {
        var author = WriteBranch(fork: 3, last: 6, at: 3000);
        author.Tell(new Signal.Purge(Topic, new(99), [new(Log, 6)]));

        author.Announce(_older[6]);

        Assert.Equal(3, author.ClosedAt(Log));
    }

    [Fact]
    public void An_author_searches_its_store_when_it_starts()
    {
        var newer = WriteBranch(fork: 3, last: 6, at: 3000).Written;
        var node = HoldWithGap(newer, _older[11]);

        node.RestartAs(new(0));

        Assert.Equal(3, node.ClosedAt(Log));
    }

    [Fact]
    public void An_author_whose_log_has_no_gap_leaves_it_open_although_its_times_fall()
    {
        // Releases 0.2.0 to 0.4.0 let the times in a log fall when the clock was set back.
        var first = WriteBranch(fork: 1, last: 1, at: 900_000).Written[0];
        var header = first.Header with { Seq = 2, Prev = first.Id, Time = 1000 };
        var second = Entry.Sign(header, first.PayloadList, new SimulatedKeys(0));
        var author = new ReplicaRig { Draw = () => 8 };
        author.Restart();
        author.Announce(first, second);
        author.Tell(new Signal.Purge(Topic, new(99), [second.Dot]));

        Show(EvidenceOf(first, second), author);

        Assert.Null(author.ClosedAt(Log));
        Assert.Empty(author.Refused);
    }

    [Fact]
    public void The_end_of_a_log_is_no_evidence_after_the_clock_was_set_back()
    {
        var author = WriteBranch(fork: 1, last: 6, at: 900_000);
        author.UnixMilliseconds = 1000;
        author.Tell(new Signal.Publish(Topic, new(99), []));
        var end = author.Written[^1];
        var holder = HoldWithGap(author.Written[..3], end);

        Connect(holder, Author);

        Assert.Equal((true, 1000, Log), (end.Header.IsEnd, end.Header.Time, end.Dot.Log));
        Assert.Empty(EvidenceFrom(holder));
    }

    [Fact]
    public void A_header_from_a_clock_that_was_not_set_is_no_evidence()
    {
        var now = new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        var holder = HoldWithGap(WriteBranch(fork: 3, last: 6, at: now).Written, _older[11]);

        Connect(holder, Author);

        Assert.Empty(EvidenceFrom(holder));
    }

    [Fact]
    public void A_message_behind_changes_of_the_policy_begins_a_new_log_if_the_time_goes_back()
    {
        var (owner, founding) = PolicyWriter.Found(new(1));
        var incarnation = 7UL;
        var node = new ReplicaRig(owner.Topic, new(1))
        {
            UnixMilliseconds = 900_000,
            Draw = () => ++incarnation,
        };
        node.Options = node.Options with { Sizes = node.Options.Sizes with { CreditBytes = 1 } };
        node.Restart();
        node.Announce(founding);
        node.IsDiskBusy = true;
        node.Publish("before");
        node.Govern(new PolicyCommand.Invite(Author, true, 0, ""));
        node.Govern(new PolicyCommand.Invite(Holder, true, 0, ""));
        node.UnixMilliseconds = 1000;
        node.Publish("after");

        node.IsDiskBusy = false;

        Assert.Equal([900_000, 1000], node.Entries.Select(entry => entry.Header.Time));
        Assert.NotEqual(node.Entries[0].Dot.Log, node.Entries[1].Dot.Log);
    }

    [Fact]
    public void An_author_refuses_headers_that_show_no_fork_in_its_log()
    {
        var newer = WriteBranch(fork: 3, last: 6, at: 3000).Written;
        var otherLog = _older[11].Header with { Log = new(Author, 8, InvitationId.None) };
        GossipMessage.ForkEvidence[] invalid =
        [
            EvidenceOf(newer[1], _older[11]),
            EvidenceOf(newer[5], _older[1]),
            EvidenceOf(Sign(newer[2].Header, key: 9), _older[11]),
            EvidenceOf(newer[2], Sign(_older[11].Header, key: 9)),
            EvidenceOf(newer[2], Sign(otherLog, key: 0)),
            EvidenceOf(Sign(newer[2].Header with { IsPolicy = true }, key: 0), _older[11]),
        ];
        var author = new ReplicaRig();

        Array.ForEach(invalid, evidence => Show(evidence, author));
        var bystander = Show(EvidenceOf(newer[2], _older[11]), Hold([]));

        Assert.Equal(invalid.Length, author.Refused[RefusalCode.ProofInvalid]);
        Assert.Equal(1, bystander.Refused[RefusalCode.ProofInvalid]);
        Assert.Null(author.ClosedAt(Log));

        static Entry Sign(Header header, int key) =>
            Entry.Sign(header, Array.Empty<byte>(), new SimulatedKeys(key));
    }

    [Fact]
    public void An_author_ignores_the_evidence_of_a_stranger()
    {
        var evidence = EvidenceOf(WriteBranch(fork: 3, last: 3, at: 3000).Written[2], _older[11]);
        var author = new ReplicaRig();
        author.Tell(SubscriptionOf(Holder) with { IsMember = false });

        author.Tell(new Signal.Received(Session, Holder, evidence, 1));

        Assert.Null(author.ClosedAt(Log));
    }

    /// <summary>Writes the slots before the fork at 2,000 ms, restarts, and writes the rest.
    /// </summary>
    private static ReplicaRig WriteBranch(int fork, int last, long at)
    {
        var author = new ReplicaRig { UnixMilliseconds = 2000 };
        for (var seq = 1; seq <= last; seq++)
        {
            if (seq == fork)
            {
                author.UnixMilliseconds = at;
                author.Restart();
            }

            author.Publish($"message {seq}");
        }

        return author;
    }

    private static ReplicaRig Hold(List<Entry> entries)
    {
        var holder = new ReplicaRig(ReplicaRig.Name, new(5));
        entries.ForEach(entry => holder.Announce(entry));
        return holder;
    }

    private static ReplicaRig HoldWithGap(List<Entry> below, Entry above)
    {
        var holder = Hold(below);
        GiveUpGapBelow(above, holder);
        return holder;
    }

    private static void GiveUpGapBelow(Entry entry, ReplicaRig node)
    {
        node.Announce(entry);
        node.Tell(new Signal.Skip(Topic, new(99), new(entry.Dot.Log, entry.Dot.Seq - 1)));
        Assert.Empty(node.Declined);
    }

    private static Signal.Subscribed SubscriptionOf(Did peer) => new(Session, peer, Topic, true)
    {
        GuardingInstance = 1,
        IsMember = true,
    };

    private static void Connect(ReplicaRig node, Did peer) => node.Tell(SubscriptionOf(peer));

    private static ReplicaRig Show(GossipMessage.ForkEvidence evidence, ReplicaRig node)
    {
        Connect(node, Holder);
        node.Tell(new Signal.Received(Session, Holder, evidence, 1));
        return node;
    }

    private static GossipMessage.ForkEvidence EvidenceOf(Entry lower, Entry higher) =>
        new(Topic, lower.SignedHeader, higher.SignedHeader);

    private static List<GossipMessage.ForkEvidence> EvidenceFrom(ReplicaRig holder) =>
        [.. SentBy(holder).OfType<GossipMessage.ForkEvidence>()];

    private static ClosureProof ProofFrom(ReplicaRig author) =>
        SentBy(author).OfType<GossipMessage.Announcement>().SelectMany(sent => sent.Proofs).Last();

    private static IEnumerable<GossipMessage> SentBy(ReplicaRig node) =>
        node.Told.OfType<Signal.Send>().Select(send => send.Message);
}
