using System.Text;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Testing;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Counter = Gossip.Actors.Entities.Counter;

namespace Gossip.Tests.Entities;

/// <summary>Which entries create a hold on retention, without any class that runs.</summary>
[Row("G16")]
[Slow]
public sealed class RetentionHoldsTests : IAsyncLifetime, IDisposable
{
    private readonly MemoryStore _store = new();
    private readonly RetentionHolds _holds = new();
    private readonly ModelNode<long, KeyCounter.Added, Counter> _writer =
        new(0, _ => new KeyCounter());

    public async Task InitializeAsync()
    {
        var topic = new TopicRef(default, TopicName.Of("model", _writer.Log.Author));
        await _store.JoinAsync(topic, null, default);
        await _store.LoadAsync(topic, 1, default);
    }

    public Task DisposeAsync() => _store.DisposeAsync().AsTask();

    public void Dispose() => _writer.Dispose();

    [Fact]
    public async Task Events_that_an_earlier_release_stored_are_held_until_the_hold_is_removed()
    {
        await _store.CommitAsync(CommitOf([[new("entity", "cart/17")]]), 1, default);
        Assert.False(await CanGoAsync());
        Assert.True(await LacksNoEventsAsync("cart"));

        await _holds.RemoveAsync(default, "entities/cart", _store, default);
        Assert.True(await CanGoAsync());
        Assert.Equal(
            (false, true), (await LacksNoEventsAsync("cart"), await LacksNoEventsAsync("post")));
    }

    [Fact]
    public async Task A_class_may_lack_events_once_it_has_released_some()
    {
        await _store.CommitAsync(CommitOf([[new("entity", "cart/17")]]), 1, default);
        _holds.Release(default, "cart", _ => Dot.SeqMax);
        Assert.True(await CanGoAsync(_holds));
        Assert.False(await LacksNoEventsAsync("cart"));
    }

    [Fact]
    public async Task Any_class_may_lack_events_that_an_earlier_release_removed()
    {
        var commit = CommitOf([.. Enumerable.Repeat<KeyValuePair<string, string>[]>([], 1024)]);
        await _store.CommitAsync(commit with { Entries = [commit.Entries[^1]] }, 1, default);
        await CanGoAsync();
        Assert.False(await LacksNoEventsAsync("cart"));
    }

    [Fact]
    public async Task Any_class_may_lack_events_that_no_peer_could_serve()
    {
        await CanGoAsync();
        var lost = new LogRecord { Log = _writer.Log, Lost = IntervalSet.UpTo(1023) };
        await _holds.NoteAsync(CommitOf() with { Logs = [lost] }, _store, default);
        Assert.False(await LacksNoEventsAsync("cart"));
    }

    [Fact]
    public async Task Events_and_states_create_a_hold_and_other_headers_do_not()
    {
        var commit = CommitOf(
            [new("entity", "cart/17")], [new("checkpoint", "post/5"), new("checkpoint-of", "17")],
            [new("checkpoint", "empty/5")], [new("entity", "no class/17")],
            [new("entity", "user")]);
        await _holds.NoteAsync(commit, _store, default);
        Assert.Equal(["entities/cart", "entities/post"], await NamesAsync());

        await _holds.RemoveAsync(default, "entities/cart", _store, default);
        await _holds.NoteAsync(commit, _store, default);
        Assert.Contains("entities/cart", await NamesAsync());
    }

    [Theory]
    [InlineData("""{"total":5}""", false)]
    [InlineData("[1,2]", false)]
    [InlineData("", false)]
    [InlineData(" [\n [\"added\",{}]]", true)]
    public async Task A_message_with_an_entity_header_is_held_only_if_it_has_events(
        string data, bool isHeld)
    {
        _writer.Publish(new(Encoding.UTF8.GetBytes(data), [new("entity", "order/17")]), time: 1);
        await _store.CommitAsync(CommitOf(), 1, default);
        Assert.Equal(!isHeld, await CanGoAsync());
    }

    [Fact]
    public async Task Events_that_return_after_a_void_erasure_create_a_hold()
    {
        var commit = CommitOf([new KeyValuePair<string, string>("entity", "cart/17")]);
        await _holds.NoteAsync(
            commit with { Entries = [], Restored = [.. commit.Entries] }, _store, default);
        Assert.Equal(["entities/cart"], await NamesAsync());
    }

    [Fact]
    public async Task A_hold_is_reported_while_it_keeps_entries_and_its_class_does_not_run()
    {
        await _store.CommitAsync(CommitOf([[new("entity", "cart/17")]]), 1, default);
        await CanGoAsync(_holds);
        Assert.Equal(["entities/cart"], _holds.WithoutClass(default));

        _holds.Release(default, "cart", _ => 0);
        Assert.Empty(_holds.WithoutClass(default));
    }

    [Fact]
    public async Task Classes_beyond_the_limit_share_one_hold()
    {
        var headers = Enumerable.Range(0, 300)
            .Select(n => new[] { KeyValuePair.Create("entity", $"c{n}/1") }).ToArray();
        await _holds.NoteAsync(CommitOf(headers), _store, default);
        var names = await NamesAsync();
        Assert.Equal((257, true), (names.Length, names.Contains("entities/*")));
    }

    private TopicCommit CommitOf(params KeyValuePair<string, string>[][] headers)
    {
        var events = """[["added",{}]]"""u8.ToArray();
        Array.ForEach(headers, some => _writer.Publish(new(events, [.. some]), time: 1));
        return new() { Topic = default, Number = 1, Entries = [.. _writer.Delivered] };
    }

    private async Task<string[]> NamesAsync() =>
        [.. (await _store.ReadersAsync(default, default)).Select(reader => reader.Name)];

    private Task<bool> LacksNoEventsAsync(string type) =>
        RemovalMarks.LacksNoEventsAsync(default, type, _store, default);

    /// <summary>Without holds, asks as a node that has just started.</summary>
    private async Task<bool> CanGoAsync(RetentionHolds? holds = null)
    {
        var measured = new Signal.StorageMeasured(
            default, [new(_writer.Log, 0, 1, 1, 1) { CanGo = true }]);
        var applied = await (holds ?? new()).ApplyAsync(measured, _store, default);
        return ((Signal.StorageMeasured)applied).Segments[0].CanGo;
    }
}
