using Gossip.Actors.Features.Latest.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Clocks;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Accidents;

[Row("G34")]
[Row("G42")]
public sealed class ClockJudgeTests
{
    private const long Today = 1_800_000_000_000;
    private const long Hour = 3_600_000;

    private readonly ClockJudge _judge = new();

    [Theory]
    [InlineData(new long[] { 0 }, false, null)]
    [InlineData(new long[] { 30_000 }, false, null)]
    [InlineData(new long[] { 30_001 }, true, null)]
    [InlineData(new long[] { 0, Hour }, false, null)]
    [InlineData(new long[] { Hour, Hour }, true, Hour)]
    [InlineData(new long[] { Hour, -Hour }, true, null)]
    [InlineData(new long[] { 0, Hour, Hour }, true, null)]
    public void A_clock_needs_a_majority(long[] offsets, bool isInDoubt, long? correction)
    {
        SetWitnesses(offsets);

        var verdict = _judge.Judge(At(1));

        Assert.Equal((isInDoubt, correction ?? 0), (verdict.IsInDoubt, verdict.Correction));
        Assert.Equal(isInDoubt && correction is null, verdict.IsTimeUnknown);
    }

    [Fact]
    public void A_lone_node_doubts_a_jump_for_ten_minutes()
    {
        Assert.False(_judge.Judge(At(0)).IsInDoubt);

        var verdict = _judge.Judge(At(1, Hour));

        Assert.Equal((true, Hour), (verdict.IsInDoubt, verdict.Jump));
        Assert.Equal(At(1).UnixMilliseconds, verdict.ExpiredBy);
        Assert.True(_judge.Judge(At(600, Hour)).IsInDoubt);
        Assert.False(_judge.Judge(At(601, Hour)).IsInDoubt);
    }

    [Fact]
    public void A_confirmation_lasts_until_the_next_jump()
    {
        SetWitnesses(Hour);

        Assert.True(_judge.Confirm(At(1)));

        Assert.False(_judge.Judge(At(5000)).IsInDoubt);
        Assert.True(_judge.Judge(At(5001, -Hour)).IsInDoubt);
    }

    [Fact]
    public void An_outvoted_node_does_not_trust_its_clock_because_the_others_have_left()
    {
        SetWitnesses(Hour, Hour);
        _judge.Judge(At(0));
        SetWitnesses(Hour);
        _judge.SetWitnesses([], At(1));

        Assert.Equal(Hour, _judge.Judge(At(100_000)).Correction);
    }

    [Theory]
    [InlineData(Hour)]
    [InlineData(-Hour)]
    public void A_vote_is_repeated_when_a_member_connects_but_not_when_one_leaves(long offset)
    {
        SetWitnesses(offset, offset);
        Assert.Equal(offset, _judge.Judge(At(0)).Correction);

        SetWitnesses(offset, offset, 0);
        var tie = _judge.Judge(At(0));
        Assert.Equal((Today, true), (tie.Now, tie.IsTimeUnknown));

        SetWitnesses(offset, offset, 0, offset);
        SetWitnesses(offset, offset, 0);
        Assert.Equal(offset, _judge.Judge(At(0)).Correction);
    }

    [Fact]
    public void Of_two_nodes_the_one_whose_clock_has_jumped_follows_the_other()
    {
        SetWitnesses(0);
        _judge.Judge(At(1));

        // The machine may have been suspended, which only a new sample can tell.
        Assert.True(_judge.Judge(At(2, Hour)).IsTimeUnknown);
        var sample = new ClockSample(-Hour, Today, TimeSpan.FromSeconds(3));
        _judge.SetWitnesses([new(Some.Author(0), null, sample, IsHub: false)], At(3, Hour));

        Assert.Equal(-Hour, _judge.Judge(At(3, Hour)).Correction);
    }

    [Fact]
    public void Nothing_expires_on_a_site_because_its_hub_is_ahead()
    {
        var sample = new ClockSample(Hour, Today + Hour, default);
        _judge.SetWitnesses([new(Some.Author(0), null, sample, IsHub: true)], At(0));

        var verdict = _judge.Judge(At(0));

        Assert.Equal((Today + Hour, Today), (verdict.Now, verdict.ExpiredBy));
    }

    [Fact]
    public void A_value_returns_when_the_clock_that_had_expired_it_is_set_back()
    {
        var changes = new Changes();
        var table = new LatestTable(changes);
        var content = new Payload(default, [new(MessageExpiry.Header, $"{Today}")]);
        table.Offer(new("key", 1, default, 0, content));
        changes.Clear();

        table.Expire(Today + Hour);
        table.Expire(Today - Hour);

        Assert.Equal([true, false], changes);
        Assert.Equal(1, table.Values);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(Hour, false)]
    public void A_snapshot_omits_old_deletions_and_values_only_by_a_trusted_clock(
        long peerOffset, bool isOmitted)
    {
        SetWitnesses(peerOffset);
        var horizon = new DeletionHorizon(_judge.Judge(At(120)), TimeSpan.Zero);
        var deleted = new Payload(default, [new(LatestHeaders.Deleted, "true")]);
        var expired = new Payload(default, [new(MessageExpiry.Header, $"{Today}")]);

        Assert.Equal(isOmitted, horizon.Omits(new("deleted", 1, default, 0, deleted)));
        Assert.Equal(isOmitted, horizon.Omits(new("expired", 1, default, 0, expired)));
    }

    [Fact]
    public void After_a_jump_back_a_node_writes_the_later_time_and_judges_by_the_earlier()
    {
        _judge.Judge(At(0));

        var verdict = _judge.Judge(At(0, -Hour));

        Assert.Equal((Today, Today), (verdict.Now, verdict.Latest));
        Assert.Equal(Today - Hour, verdict.ExpiredBy);
    }

    [Theory]
    [InlineData(false, Hour)]
    [InlineData(true, 0)]
    public void A_peer_that_is_ahead_extends_lifetimes_only_if_this_clock_was_never_confirmed(
        bool wasConfirmed, long lead)
    {
        SetWitnesses(wasConfirmed ? [0] : []);
        SetWitnesses(Hour);

        var verdict = _judge.Judge(At(0));

        Assert.Equal((Today, Today + lead), (verdict.Now, verdict.Latest));
    }

    [Fact]
    public void The_time_is_unreliable_after_a_start_until_a_witness_or_the_timeout()
    {
        _judge.AwaitWitness(TimeSpan.FromSeconds(15));
        Assert.False(_judge.Judge(At(0)).IsReliable);

        SetWitnesses(0);
        Assert.True(_judge.Judge(At(0)).IsReliable);

        var alone = new ClockJudge();
        alone.AwaitWitness(TimeSpan.FromSeconds(15));
        Assert.True(alone.Judge(At(15)).IsReliable);
    }

    [Theory]
    [InlineData(Hour)]
    [InlineData(-Hour)]
    public void A_node_stays_outvoted_through_restarts_until_its_clock_is_corrected(long offset)
    {
        SetWitnesses(offset, offset);

        var (again, now) = Restart(_judge, At(1), downtime: 5);
        ClockReading later = new(TimeSpan.FromDays(1), now.UnixMilliseconds + (24 * Hour));

        Assert.Equal(offset, again.Judge(later).Correction);
        var (third, thirdStart) = Restart(again, later, downtime: 5);
        Assert.Equal(offset, third.Judge(thirdStart).Correction);
        var (corrected, start) = Restart(again, later, downtime: 5, offset);
        Assert.False(corrected.Judge(start).IsInDoubt);
    }

    [Fact]
    public void Restored_votes_allow_for_a_correction_during_a_long_downtime()
    {
        SetWitnesses(-Hour, -Hour);

        var (again, now) = Restart(_judge, At(1), downtime: 8 * 3600, step: -Hour);

        var verdict = again.Judge(now);
        Assert.False(verdict.IsVouchedFor);
        Assert.InRange(now.UnixMilliseconds, verdict.ExpiredBy, verdict.Latest);
    }

    [Fact]
    public void A_clock_that_stays_wrong_extends_the_window_of_message_ids_only_once()
    {
        var recent = new RecentClocks();
        SetWitnesses(0, -48 * Hour);
        recent.Note(_judge.Judge(At(0)));
        Assert.Equal(2, recent.ReadAll(TimeSpan.Zero, since: TimeSpan.Zero).Length);

        recent.Note(_judge.Judge(At(60)));

        var now = TimeSpan.FromSeconds(60);
        Assert.Equal([At(60).UnixMilliseconds], recent.ReadAll(now, since: now));
    }

    [Fact]
    public void A_restart_neither_ends_nor_renews_the_ten_minutes_after_a_jump()
    {
        _judge.Judge(At(0));
        _judge.Judge(At(0, Hour));

        var (again, now) = Restart(_judge, At(500, Hour), downtime: 1);

        Assert.Equal(now.UnixMilliseconds - Hour, again.Judge(now).ExpiredBy);
        ClockReading settled = new(TimeSpan.FromSeconds(100), now.UnixMilliseconds + 100_000);
        Assert.False(again.Judge(settled).IsInDoubt);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("2 1 1 - -")]
    [InlineData("1 x 1 - -")]
    public void A_stored_doubt_of_another_format_is_ignored(string? text) =>
        Assert.Null(ClockDoubt.Parse(text));

    /// <summary>Returns the judge of the next run, and its first reading.</summary>
    private static (ClockJudge Judge, ClockReading Start) Restart(
        ClockJudge judge, ClockReading end, int downtime, long step = 0)
    {
        var stored = judge.DescribeDoubt(end)!.Format();
        ClockReading start = new(TimeSpan.Zero, end.UnixMilliseconds + (downtime * 1000L) + step);
        var next = new ClockJudge();
        next.Restore(ClockDoubt.Parse(stored)!, start);
        return (next, start);
    }

    private static ClockReading At(int seconds, long error = 0) =>
        new(TimeSpan.FromSeconds(seconds), Today + (seconds * 1000L) + error);

    private void SetWitnesses(params long[] offsets) => _judge.SetWitnesses(
        [
            .. offsets.Select((offset, index) => new ClockWitness(
                Some.Author(index), null, new(offset, Today + offset, default), IsHub: false)),
        ],
        At(0));

    /// <summary>Lists for each change whether its key had a value.</summary>
    private sealed class Changes : List<bool>, LatestTable.IObserver
    {
        public void NoteChanged(string key, bool hadValue) => Add(hadValue);

        public void NoteForgotten(string key) => Assert.Fail($"'{key}' was forgotten.");
    }
}
