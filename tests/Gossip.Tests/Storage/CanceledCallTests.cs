using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using Counter = Gossip.Actors.Entities.Counter;

namespace Gossip.Tests.Storage;

/// <summary>A canceled token ends each public call while its database does not answer.</summary>
[Row("G55")]
[Slow]
public sealed class CanceledCallTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);
    private static readonly PublishOptions Later = new() { Delay = TimeSpan.FromHours(1) };

    private readonly TestDirectory _directory = new();
    private readonly TaskCompletionSource _resumed =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile bool _isSilent;

    public void Dispose() => _directory.Dispose();

    /// <summary>
    /// In silence, most calls stop at their first read, and one that ignores its token fails when
    /// the node gives up its connections. A blocked writer lets them get as far as their writes,
    /// and never gives up.
    /// </summary>
    [PostgresTheory]
    [InlineData("database", true)]
    [InlineData("database", false)]
    [InlineData("shared-database", true)]
    [InlineData("shared-database", false)]
    public async Task Every_call_ends_and_the_node_works_afterwards(string setting, bool isSilent)
    {
        using var relay = CreateRelay();
        await using var node = await StartAsync(await OptionsAsync(setting, relay), default);
        var calls = await PrepareCallsAsync(node);
        using var stop = new CancellationTokenSource();

        _isSilent = isSilent;
        var blocking = isSilent ? Task.CompletedTask : node.StoreFeatures.Database!.Writer
            .DoAsync((_, _) => _resumed.Task.Wait(CancellationToken.None), default);
        try
        {
            var running = calls.ToDictionary(
                call => call.Key, call => Task.Run(() => call.Value(stop.Token)));

            // This only lets the calls get further before they are canceled.
            await Task.Delay(TimeSpan.FromSeconds(2), TimeProvider.System);
            var waiting = running.Where(call => !call.Value.IsCompleted).ToList();
            await stop.CancelAsync();

            await Task.WhenAll(running.Values).WaitAsync(Deadline, TimeProvider.System)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing
                    | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.Empty(running.Where(call => !call.Value.IsCompleted).Select(call => call.Key));
            Assert.Empty(
                from call in running
                let error = call.Value.Exception?.InnerException
                where error is not (null or OperationCanceledException)
                    && (waiting.Contains(call) || error.InnerException is not StoreException)
                select $"{call.Key}: {error.Message}");
        }
        finally
        {
            _resumed.SetResult();
        }

        await blocking;
        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => node.PublishAsync("first", "again"))
                is null,
            () => "The topic of a canceled join cannot be used.");
        var read = node.SubscribeAsync<string>("first", new() { StopAtEnd = true });
        Assert.Equal("again", (await read.LastAsync()).Value);
    }

    [PostgresTheory]
    [InlineData("database")]
    [InlineData("shared-database")]
    public async Task A_start_ends_and_leaves_the_database_to_the_next_one(string setting)
    {
        var isWaiting = new TaskCompletionSource();
        using var relay = CreateRelay(() => isWaiting.TrySetResult());
        var options = await OptionsAsync(setting, relay);
        using var stop = new CancellationTokenSource();
        _isSilent = true;

        var start = StartAsync(options, stop.Token);
        await isWaiting.Task.WaitAsync(Deadline, TimeProvider.System);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
        _resumed.SetResult();
        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(async () =>
            {
                await using var node = await StartAsync(options, default);
                await node.PublishAsync("news", "text");
            }) is null,
            () => "No node can start.");
    }

    private static Task<GossipNode> StartAsync(GossipOptions options, CancellationToken stop) =>
        GossipNode.StartAsync(options, new LoggedWarnings(), TimeProvider.System, stop);

    /// <summary>Calls that change a topic take turns, so each has a topic of its own.</summary>
    private static async Task<Dictionary<string, Func<CancellationToken, Task>>> PrepareCallsAsync(
        GossipNode node)
    {
        var news = new TopicName("news");
        var receipt = await node.PublishAsync("news", "text");
        var entry = (await node.ReadAsync(news, 0, 1))[0].Entry.Id;
        string[] joined = ["left", "purged", "ended", "keyed", "delayed", "canceled", "recurring",
            "acted", "grouped"];
        await Task.WhenAll(joined.Select(topic => node.PublishAsync(topic, "text")));
        await node.JoinAsync(TopicRef.Public(new("empty")));
        var pattern = $"*@{node.Did}";
        var canOwn = !node.Options.HasSeat;
        if (canOwn)
        {
            var owned = await node.Policies.CreateAsync("matched", new());
            await node.PublishAsync(owned.Name.Value, "text");
        }

        var subscription = await node.SubscribeAsync(news, "entries");
        var moved = await node.SubscribeAsync(news, "moved", reader: null);
        var message = await node.SubscribeAsync<string>("news", new() { Name = "messages" })
            .FirstAsync();
        var start = await node.ResolveStartAsync("news", StartAt.After(message.Cursor));
        var values = await node.OpenLatestAsync<string>("values");
        await values.PutAsync("key", "value");
        var counters = await node.AttachEntitiesAsync(new("counters"), new KeyCounter());
        await counters.AskAsync<Counter>(new EntityCommand("a", 1L));
        var (groups, alone) = (node.Groups, new ConsumerGroupOptions { JoinTimeout = default });
        var worker = await groups.JoinAsync("news", "work", alone);
        await groups.ResetAsync("news", "reset", StartAt.Beginning);
        await groups.ResetAsync("news", "deleted", StartAt.Beginning);
        return new()
        {
            ["first publish"] = stop => node.PublishAsync("first", "text", stop),
            ["publish"] = stop => node.PublishAsync("news", "text", stop),
            ["publish bytes"] = stop =>
                node.PublishAsync(news, new ReadOnlyMemory<byte>([1]), stop),
            ["publish many"] = stop => node.PublishManyAsync("many", ["a", "b"], null, stop),
            ["publish batch"] = stop =>
                node.PublishBatchAsync("news", [OutgoingMessage.Of("a")], null, stop),
            ["publish with id"] = stop =>
                node.PublishAsync("news", "text", new() { MessageId = "id" }, stop),
            ["publish with key"] = stop =>
                node.PublishAsync("keyed", "text", new() { PartitionKey = "key" }, stop),
            ["publish in memory"] = stop => node.PublishAsync("memory:news", "text", stop),
            ["delay"] = stop => node.PublishAsync("delayed", "text", Later, stop),
            ["cancel delayed"] = stop => node.CancelDelayedAsync("canceled", "id", stop),
            ["recurring"] = stop => node.DeclareRecurringMessageAsync(
                "nightly", "0 2 * * *", "recurring", _ => "text", null, stop),
            ["join"] = stop => node.JoinAsync(TopicRef.Public(new("joined")), stop),
            ["join public"] = stop => node.JoinPublicAsync(new("public"), stop),
            ["create"] = stop =>
                canOwn ? node.Policies.CreateAsync("owned", new(), stop) : Task.CompletedTask,
            ["leave"] = stop => node.LeaveTopicAsync("left", force: true, stop),
            ["purge"] = stop => node.PurgeTopicAsync("purged", force: true, stop),
            ["end log"] = stop => node.EndLogAsync(new("ended"), stop),
            ["erase"] = stop => node.EraseAsync(entry, stop),
            ["topics"] = node.TopicsAsync,
            ["read"] = stop => node.ReadAsync(news, 0, 10, stop),
            ["verify"] = stop => node.VerifyAsync(news, null, stop).ToListAsync(stop).AsTask(),
            ["diagnose"] = stop => node.DiagnoseAsync(receipt.Id, node.Did, news, stop),
            ["compare"] = stop => node.CompareAsync("news", receipt.Id, receipt.Id, stop),
            ["order token"] = stop => node.CreateOrderTokenAsync([receipt], null, stop),
            ["await order token"] = stop => node.WaitForOrderTokenAsync("ordered", "", stop),
            ["catch up"] = stop => node.WaitForCatchUpAsync("caught", stop),
            ["idle"] = stop => node.WaitUntilIdleAsync(TimeSpan.FromHours(1), stop),
            ["resolve start"] = stop => node.ResolveStartAsync("news", StartAt.Last(1), stop),
            ["cursor"] = start.GetCursorAsync,
            ["missed"] = start.CountMissedEntriesAsync,
            ["subscribe"] = stop => ReadAsync(node.SubscribeAsync<string>("read", null, stop)),
            ["subscribe by name"] = stop =>
                ReadAsync(node.SubscribeAsync<string>("news", new() { Name = "new" }, stop)),
            ["subscribe to pattern"] = stop =>
                ReadAsync(node.SubscribeAsync<string>(pattern, new() { Name = "all" }, stop)),
            ["acknowledge message"] = message.AcknowledgeAsync,
            ["open subscription"] = stop => node.SubscribeAsync(news, "opened", stop),
            ["acknowledge entry"] = stop => subscription.AcknowledgeAsync(1, stop),
            ["reset subscription"] = stop => moved.ResetAsync(1, stop),
            ["lag"] = subscription.LagAsync,
            ["subscriptions"] = stop => node.SubscriptionsAsync(news, stop),
            ["unsubscribe"] = stop => node.UnsubscribeAsync(news, "gone", stop),
            ["attach actor"] = stop =>
                node.AttachAsync("acted", "writer", () => new EventWriter(), null, stop),
            ["attach entities"] = stop =>
                node.AttachEntitiesAsync(new("entities"), new KeyCounter(), stop),
            ["command"] = stop => counters.AskAsync<Counter>(new EntityCommand("a", 1L), stop),
            ["inspect"] = stop => counters.InspectAsync("b", stop),
            ["watch entity"] = stop => ReadAsync(counters.WatchAsync<Counter>("a", stop)),
            ["open latest"] = stop => node.OpenLatestAsync<string>("empty", null, stop),
            ["put"] = stop => values.PutAsync("key", "next", null, stop),
            ["delete"] = stop => values.DeleteAsync("key", null, stop),
            ["write"] = stop => values.WriteAsync([LatestWrite.Delete("other")], null, stop),
            ["get"] = stop => values.GetAsync("key", stop).AsTask(),
            ["snapshot"] = stop => values.SnapshotAsync(false, stop),
            ["watch"] = stop => ReadAsync(values.WatchAsync("", stop)),
            ["join group"] = stop => groups.JoinAsync("jobs", "work", alone, stop),
            ["join group late"] = stop =>
                groups.JoinAsync("grouped", "work", alone with { Start = StartAt.Last(1) }, stop),
            ["join group of pattern"] = stop =>
                groups.JoinAsync(pattern, "all", alone with { Start = StartAt.Last(1) }, stop),
            ["fetch"] = stop => worker.FetchAsync(1, TimeSpan.FromMinutes(1), stop),
            ["groups"] = groups.ListAsync,
            ["group's cursor"] = stop => groups.GetCursorAsync("news", "work", stop),
            ["group's idle"] = stop => groups.WaitUntilIdleAsync("news", "work", stop),
            ["reset group"] = stop => groups.ResetAsync("news", "reset", StartAt.Now, stop),
            ["delete group"] = stop => groups.DeleteAsync("news", "deleted", stop),
            ["retry dead letters"] = stop => groups.RetryDeadLettersAsync("news", "work", stop),
            ["discard dead letters"] = stop => groups.DiscardDeadLettersAsync("news", "work", stop),
            ["read dead letters"] = stop =>
                ReadAsync(groups.ReadDeadLettersAsync("news", "work", stop)),
            ["request"] = stop => node.RequestAsync<string, string>(
                "asked", "text", new() { Timeout = Deadline }, stop),
            ["respond"] = stop => node.StartResponderAsync<string, string>(
                "answered", (request, _) => Task.FromResult(request.Value), null, stop),
            ["withdrawals"] = node.Withdrawn.ListAsync,
            ["republish"] = stop => node.Withdrawn.RepublishAsync("news", null, stop),
        };

        static Task ReadAsync<T>(IAsyncEnumerable<T> items) => items.CountAsync().AsTask();
    }

    private async Task<GossipOptions> OptionsAsync(string setting, TcpRelay relay)
    {
        var database =
            $"{await server.CreateDatabaseAsync()};Host=127.0.0.1;Port={relay.Address.Port}";
        return setting == "database"
            ? new() { Database = database, DataDirectory = _directory.Path }
            : new() { SharedDatabase = database, ApplicationName = "shop" };
    }

    private TcpRelay CreateRelay(Action? holding = null) => new(() => new(
        server.Socket,
        async (_, end) =>
        {
            if (_isSilent)
            {
                holding?.Invoke();
                await _resumed.Task.WaitAsync(end);
            }

            return true;
        }));
}
