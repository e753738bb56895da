using System.Reflection;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Logs.Slots;
using Gossip.Actors.Protocol.Replication;

namespace Gossip.Tests.Protocol;

/// <summary>Tables with packed logs behave like dictionaries of ordinary ones.</summary>
public sealed class PackedLogsTests
{
    private const long Head = 3;

    private static readonly TopicName Name = new("news");

    private static readonly Dictionary<string, Action<LogState, TestLog>> Changes = new()
    {
        ["append"] = (state, log) => Add(state, log, Head + 1),
        ["gap"] = (state, log) => Add(state, log, Head + 2),
        ["trim"] = (state, _) => state.Trim(2),
        ["delete"] = (state, _) => state.Trim(Head + 1),
        ["skip"] = (state, _) => state.SkipUpTo(Head + 1),
        ["close"] = (state, log) => state.Close(log.ClosedAt(Head + 1), null),
        ["revoke"] = (state, _) => state.Revoke(Head + 1, null),
        ["imply"] = (state, _) => state.ImpliedAt = Head,
        ["expect"] = (state, log) => state.ExpectedHead = log[Head + 2].SignedHeader,
        ["need"] = (state, _) => state.FirstNeeded = 2,
    };

    private readonly TestLog[] _logs =
        [.. Enumerable.Range(1, 40).Select(i => new TestLog(Name, (byte)(1 + (i % 3)), (ulong)i))];

    public static TheoryData<string> ChangeNames => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(ChangeNames))]
    public void A_change_outlasts_its_step_and_only_that_log_stays_unpacked(string change)
    {
        var table = Load(_logs.Select(log => log.Record(Head, Head))).Logs;
        var changed = _logs[7];
        var state = table.Values.Single(state => state.Log == changed.Id);

        Changes[change](state, changed);

        Assert.Contains(state, table.ReadOnlyValues);
        Assert.Contains(state, table.NotPacked);
        table.ReleaseUnchanged();
        Assert.Same(state, table[changed.Id]);
        Assert.Same(state, Assert.Single(table.NotPacked));
        Assert.Equal(_logs.Select(log => log.Id).Order(), table.Keys);
    }

    /// <summary>A new field needs a place in <see cref="LogState.Packed"/>, and a change above.
    /// </summary>
    [Fact]
    public void Packing_knows_every_field_of_a_log() => Assert.Equal(
        17, typeof(LogState).GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Length);

    [Fact]
    public void Every_kind_of_log_is_loaded_with_its_state_and_its_digest()
    {
        LogRecord[] records = [.. _logs.Select((log, i) => Vary(log, i % 10))];

        var topic = Load(records);

        var sorted = records.OrderBy(record => record.Log).ToList();
        Assert.Equal(_logs.Length * 4 / 10, topic.Logs.Packed.Count);
        Assert.Equal(records.Length, topic.Logs.Count);
        Assert.Equal(sorted, topic.Logs.ReadOnlyValues.Select(state => state.Record));
        Assert.Equal(
            sorted.Select(record => topic.Policy.DigestOf(new(record, []))), topic.Durable.Values);
    }

    [Fact]
    public void Digests_follow_random_changes_and_earlier_tables_stay_as_they_were()
    {
        var random = new Random(1);
        var loaded = Load(_logs.Skip(15).Select(log => log.Record(Head, Head))).Durable;
        var original = loaded.Unpack();
        for (var round = 0; round < 30; round++)
        {
            var (table, model) = (loaded, original);
            for (var step = 0; step < 30; step++)
            {
                var log = _logs[random.Next(_logs.Length)];
                var digest = new LogState(log.Record(Head + random.Next(2)), []).DigestWith([]);
                var isRemoved = random.Next(8) == 0;
                Assert.Equal(model.GetValueOrDefault(log.Id), table.GetValueOrDefault(log.Id));

                table = isRemoved ? table.Without(log.Id) : table.With(digest);
                model = isRemoved ? model.Remove(log.Id) : model.SetItem(log.Id, digest);

                Assert.Equal(!isRemoved, table.ContainsKey(log.Id));
                Assert.Equal(model.Count, table.Count);
                Assert.Equal(model.Keys, table.Keys);
                Assert.Equal(model.Values, table.Values);
            }
        }
    }

    [Fact]
    public void The_public_views_list_packed_logs()
    {
        var topic = Load(_logs.Select(log => log.Record(Head, Head)));
        var versions = new TopicVersions(topic.Id, Name, Some.Author(9));
        versions.TryLoad(topic.Durable);

        var view = versions.TakeView()!;
        var snapshot = versions.SnapshotFor(new(1), isKeyed: true);

        Assert.Equal(topic.Durable.Values, view.Rows.Values);
        Assert.Equal(topic.Durable.Values, snapshot.Digests.Values);
        Assert.Empty((view with { Rows = view.Rows.Clear() }).Table);
        Assert.Empty((snapshot with { Digests = view.Rows.Clear() }).Table);
        Assert.Null(versions.TakeView());
    }

    [Fact]
    public void The_first_root_includes_what_has_changed_since_the_load()
    {
        var topic = Load(_logs.Select(log => log.Record(Head, Head)));
        var loaded = new TopicVersions(topic.Id, Name, Some.Author(9));
        var grown = new TopicVersions(topic.Id, Name, Some.Author(9));
        loaded.TryLoad(topic.Durable);

        loaded.Advance(new LogState(_logs[0].Record(Head + 1), []).DigestWith([]));
        loaded.Withdraw(_logs[1].Id);

        loaded.Rows.Values.ToList().ForEach(digest => grown.Advance(digest));
        Assert.Equal(grown.Root, loaded.Root);
    }

    /// <summary>The first four kinds can be packed.</summary>
    private static LogRecord Vary(TestLog log, int kind)
    {
        var whole = log.Record(Head, Head);
        return kind switch
        {
            0 => whole,
            1 => whole with { ImpliedAt = 2 },
            2 => whole with { Floor = 2, FloorMax = 2 },
            3 => whole with { Floor = Head + 1, FloorMax = Head + 1 },
            4 => whole with { FloorMax = 2 },
            5 => whole with { Lost = IntervalSet.UpTo(1) },
            6 => whole with { Skipped = IntervalSet.UpTo(1) },
            7 => whole with { PolicyEnd = Head + 1 },
            8 => whole with { DeliveredId = EntryId.None },
            _ => log.Record(Head, 1),
        };
    }

    private static TopicState Load(IEnumerable<LogRecord> logs) =>
        new(new() { Topic = TopicId.OfPublic(Name), Name = Name, Logs = [.. logs] });

    private static void Add(LogState state, TestLog log, long seq) =>
        state.Add(log[seq].Header, log[seq].Id);
}
