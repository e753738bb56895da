using System.Globalization;
using System.Text;
using System.Text.Json;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Tests.Entities;

/// <summary>
/// Random histories of an entity on several nodes. GOSSIP_CASES=10000 tries so many; a failure
/// names its seed.
/// </summary>
[Row("B15")]
[Slow]
public sealed class EntityOrderTests
{
    private static readonly TracedRules Rules = new();

    private static int Cases { get; } = int.Parse(
        Environment.GetEnvironmentVariable("GOSSIP_CASES") ?? "1000", CultureInfo.InvariantCulture);

    [PropertyFact]
    public void Every_node_has_the_same_state_however_the_changes_arrived() => ForAll(world =>
    {
        var states = world.Deliveries.Select(changes => Arrive(changes).Current).ToArray();
        Assert.Single(states.Select(s => $"{s.State}").Distinct());
        Assert.Single(states.Select(s => s.Digest).Distinct());

        // All at once, from the last to the first.
        var anew = new EntityHistory<string, Traced>(
            Rules, [.. world.Deliveries.First().Reverse()], _ => null);
        Assert.Equal($"{states[0].State}", $"{anew.Current.State}");
    });

    [PropertyFact]
    public void A_snapshot_goes_on_to_the_same_state_or_asks_for_all_changes()
    {
        var goneOn = 0;
        ForAll(world => goneOn += GoesOn(world.Deliveries.First()) ? 1 : 0);
        Assert.InRange(goneOn, Cases / 10, Cases);
    }

    [PropertyFact]
    public void What_a_writer_had_applied_stands_before_it_and_is_seen_and_nothing_else_is() =>
        ForAll(world =>
        {
            var placed = Arrive(world.Deliveries.First()).Newest().ToArray();
            for (var i = 0; i < placed.Length; i++)
            {
                var (change, isConcurrent) = placed[i];
                var applied = world.Applied[change.Change];
                var context = new EventContext(change, 0, isConcurrent);
                var before = placed.Take(i).Select(p => p.Change.Change).ToArray();
                Assert.Subset(before.ToHashSet(), applied);
                Assert.Equal(before.Any(c => !applied.Contains(c)), isConcurrent);
                Assert.All(placed.Where(p => p.Change != change), other => Assert.Equal(
                    applied.Contains(other.Change.Change), context.Saw(IdOf(other.Change.Change))));
            }
        });

    [PropertyFact]
    public void Each_data_type_keeps_its_rule() => ForAll(world =>
    {
        var all = world.Applied;
        var state = Arrive(world.Deliveries.First()).Current.State;
        bool IsReplaced(EntityChange change, params string[] by) => all.Any(
            later => by.Contains(Op(later.Key)) && later.Value.Contains(change));

        Assert.Equal(
            all.Keys.Where(c => Op(c) == "write" && !IsReplaced(c, "write", "clear"))
                .Select(IdOf).Order(),
            state.Value.Versions.Select(v => v.Id).Order());
        Assert.Equal(
            all.Keys.Where(c => Op(c).StartsWith("add ", StringComparison.Ordinal)
                    && !IsReplaced(c, "clear", $"remove {Op(c)[4..]}"))
                .Select(c => Op(c)[4..]).Distinct().Order(StringComparer.Ordinal),
            state.Set.Elements);
        Assert.Equal(
            all.Keys.Sum(c => int.TryParse(Op(c), out var number) ? number : 0), state.Sum.Sum);
    });

    [PropertyFact]
    public void An_erased_change_leaves_all_states_alike_and_hides_nothing_before_it() =>
        ForAll(world =>
        {
            var deliveries = world.Deliveries.ToArray();
            if (deliveries[0] is not [var gone, ..])
            {
                return;
            }

            SeenLog? Find(UInt128 entry) =>
                entry == gone.Entry ? new(gone.Log, gone.Seq) : null;
            var states = deliveries.Select(changes => new EntityHistory<string, Traced>(
                Rules, [.. changes.Where(c => c != gone)], Find)).ToArray();
            Assert.Single(states.Select(s => $"{s.Current.State}").Distinct());
            Assert.All(states[0].Newest(), next => Assert.All(
                world.Applied[next.Change.Change],
                seen => Assert.True(new EventContext(next.Change, 0, false).Saw(IdOf(seen)))));
        });

    [Fact]
    public void Nobody_can_fill_the_end_of_time()
    {
        var first = Change(1, 1, ProtocolLimits.TimeMax);
        var history = Arrive([first, Change(2, 1, 0, first.Entry), Change(1, 2, 0)]);
        Assert.Equal(3, history.Current.State.Order.Count);
        Assert.Equal((UInt128)1, history.Current.State.Order[0].Id.Log);
        Assert.Equal(9999, new EventContext(history.Newest().Last().Change, 0, false).Time.Year);
    }

    [Fact]
    public void A_command_of_one_author_counts_once_and_nobody_else_can_annul_it()
    {
        var (one, other) = (
            Change(1, 1, 20) with { CommandId = "c" }, Change(2, 1, 10) with { CommandId = "c" });
        var again = other with { Author = one.Author };
        foreach (var arrived in (EntityChange[][])[[one, again], [again, one]])
        {
            var now = Arrive(arrived).Current;
            Assert.Equal((UInt128)2, Assert.Single(now.State.Order).Id.Log);
            Assert.Equal(2, now.Count);
        }

        Assert.Equal(2, Arrive([one, other]).Current.State.Order.Count);
    }

    [Fact]
    public void An_unknown_event_counts_as_not_yet_arrived_with_what_follows_in_its_log()
    {
        var now = Arrive(
        [
            Change(1, 1, 10), Change(1, 2, 20) with { Events = "of the future"u8.ToArray() },
            Change(1, 3, 30), Change(2, 1, 40),
        ]).Current;
        Assert.Equal([1, 2], now.State.Order.Select(step => (int)step.Id.Log));
        Assert.Equal([1L, 1L], now.Newest.Select(newest => newest.Seq));
        Assert.Equal([(UInt128)1], now.UnknownIn);
        Assert.Equal([(UInt128)1], Restored(now).UnknownIn);
    }

    [Fact]
    public void An_event_that_cannot_be_applied_changes_nothing()
    {
        var now = Arrive([Change(1, 1, 10) with { Events = "?"u8.ToArray() }, Change(1, 2, 20)])
            .Current;
        Assert.Equal(2, Assert.Single(now.State.Order).Id.Seq);
        Assert.StartsWith("FormatException", now.Failed!.Reason, StringComparison.Ordinal);
        Assert.Equal(now.Failed.Reason, Restored(now).Failed!.Reason);
    }

    [Fact]
    public void A_change_from_long_ago_makes_the_history_be_read_anew()
    {
        var many = Enumerable.Range(1, 3 * EntityHistory<string, Traced>.KeptMin)
            .Select(i => Change(1, i, i * 10)).ToArray();
        var history = Arrive(many);
        Assert.True(history.TryAdd(Change(2, 1, 7600)));
        Assert.Equal(many.Length + 1, history.Current.Count);
        Assert.False(history.TryAdd(Change(3, 1, 5)));
    }

    [Fact]
    public void A_change_that_names_an_erased_entry_comes_after_what_stood_before_that()
    {
        EntityChange[] changes = [Change(2, 1, 10, 77), Change(1, 1, 50)];
        Assert.All([changes, [changes[1], changes[0]]], arrived => Assert.Equal(
            [1, 2],
            new EntityHistory<string, Traced>(Rules, arrived, _ => new SeenLog(1, 2))
                .Current.State.Order.Select(step => (int)step.Id.Log)));
    }

    [Fact]
    public void Busy_writers_that_lag_more_and_more_never_make_the_history_be_read_anew()
    {
        var changes = (
            from log in Enumerable.Range(1, 3)
            from seq in Enumerable.Range(1, 900)
            orderby seq * (1 + log)
            select Change(log, seq, seq)).ToArray();
        var history = Arrive([]);
        foreach (var together in changes.Chunk(50))
        {
            Assert.True(together.All(history.TryAdd));
            Assert.NotNull(history.Current.State);
        }

        Assert.Equal(
            $"{new EntityHistory<string, Traced>(Rules, changes, _ => null).Current.State}",
            $"{history.Current.State}");
    }

    private static EntityHistory<string, Traced> Arrive(IEnumerable<EntityChange> changes)
    {
        var history = new EntityHistory<string, Traced>(Rules, [], _ => null);
        foreach (var change in changes)
        {
            Assert.True(history.TryAdd(change));
            Assert.NotNull(history.Current.State);
        }

        return history;
    }

    private static EntityFold<string, Traced> Restored(EntityFold<string, Traced> fold) => new(
        Rules, JsonSerializer.Deserialize<FoldSnapshot<Traced>>(
            JsonSerializer.Serialize(fold.Save(), EntityJson.Options), EntityJson.Options)!);

    private static bool GoesOn(IReadOnlyList<EntityChange> changes)
    {
        var before = Arrive(changes.Take(changes.Count / 2));
        var saved = JsonSerializer.Deserialize<HistorySnapshot<Traced>>(
            JsonSerializer.Serialize(before.Save(), EntityJson.Options), EntityJson.Options)!;
        var after = new EntityHistory<string, Traced>(Rules, saved, _ => null);
        if (!changes.Skip(changes.Count / 2).All(after.TryAdd))
        {
            return false;
        }

        Assert.Equal($"{Arrive(changes).Current.State}", $"{after.Current.State}");
        return true;
    }

    private static EntityChange Change(int log, long seq, long time, params UInt128[] seen) => new()
    {
        Entry = ((UInt128)log * 1_000_000) + (UInt128)seq,
        Author = Protocol.Some.Author(log),
        Log = (UInt128)log,
        Seq = seq,
        Payload = 0,
        Time = time,
        Seen = [.. seen],
        Events = "write"u8.ToArray(),
    };

    private static string Op(EntityChange change) =>
        Encoding.ASCII.GetString(change.Events!.Value.Span);

    private static EventId IdOf(EntityChange change) =>
        new(change.Log, change.Seq, change.Payload, 0);

    private static void ForAll(Action<EntityWorld> check)
    {
        for (var seed = 0; seed < Cases; seed++)
        {
            try
            {
                check(new(seed));
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"Seed {seed}: {e.Message}", e);
            }
        }
    }
}
