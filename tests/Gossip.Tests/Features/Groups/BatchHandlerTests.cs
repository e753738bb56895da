using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Groups;

/// <summary>Handlers that get many messages in one call.</summary>
[Row("G59")]
public sealed class BatchHandlerTests : IAsyncLifetime
{
    private const string Topic = "orders", Group = "export";

    private static readonly GossipOptions Alone = new() { Listen = null, AllowInMemory = true };

    /// <summary>A message that has failed is not tried again within a test.</summary>
    private static readonly ConsumerGroupOptions Options = GroupRig.Options with
    {
        MaxConcurrency = 1,
        MaxBatchSize = 64,
        RetryDelay = TimeSpan.FromHours(1),
        MaxRetryDelay = TimeSpan.FromHours(1),
    };

    private static readonly ConsumerGroupOptions Retrying =
        Options with { RetryDelay = TimeSpan.FromMilliseconds(1) };

    private readonly Script _script = new();
    private IHost _host = null!;

    private GossipNode Node => _host.Services.GetRequiredService<GossipNode>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_batch_has_one_scope_and_one_pass_through_the_middleware(bool usesAkka)
    {
        await StartAsync(services => _ = usesAkka
            ? services.AddGossipNode().AddAkka("shop", akka => akka
                .WithGossip(Alone, g => g.AddMessage<Order>("order").UseMiddleware<Counting>())
                .WithConsumerGroup<Exporter, Order>(Topic, Group, Options))
            : (object)services.AddGossip(Alone).AddMessage<Order>("order").UseMiddleware<Counting>()
                .WithConsumerGroup<Exporter, Order>(Topic, Group, Options));

        await HandleAsync(Orders(150, keys: 30));

        Assert.Equal([64, 64, 22], _script.Passes.Select(pass => pass.Length));
        Assert.Equal(["64", "64", "22"], _script.Notes);
        Assert.Equal(3, _script.Scopes.Distinct().Count());
        AssertHandledInOrder(Enumerable.Range(0, 150), keys: 30);
    }

    [Fact]
    public async Task A_batch_waits_until_it_is_full()
    {
        await StartAsync(Options with
        {
            MaxBatchSize = 4,
            MaxBatchWait = TimeSpan.FromMinutes(30),
            StuckAfter = Timeout.InfiniteTimeSpan,
        });

        foreach (var order in Orders(4, keys: 4))
        {
            await Node.PublishBatchAsync(Topic, [order]);
        }

        await Node.Groups.WaitUntilIdleAsync(Topic, Group);
        Assert.Equal(4, Assert.Single(_script.Passes).Length);
    }

    [Fact]
    public async Task A_function_gets_the_batches_of_each_topic_of_a_pattern()
    {
        await StartAsync(services => services.AddGossip(Alone));
        await Node.CreateTopicAsync("site/a", GroupRig.Numbers(0, 10));
        await Node.CreateTopicAsync("site/b", GroupRig.Numbers(0, 7));

        await Node.Groups.JoinForBatchesAsync<string>(Node.Sites(), Group, (batch, _) =>
        {
            var topic = batch.Select(message => message.Topic).Distinct().Single();
            _script.Notes.Enqueue($"{topic[..6]} {batch.Count}");
            return Task.CompletedTask;
        }, Options);

        await Node.Groups.WaitUntilIdleAsync(Node.Sites(), Group);
        Assert.Equal(["site/a 10", "site/b 7"], _script.Notes.Order());
    }

    [Fact]
    public async Task A_message_at_fault_holds_up_only_its_own_key()
    {
        _script.Before = FailAt(21);
        await StartAsync(Options);

        await Node.PublishBatchAsync(Topic, Orders(64, keys: 16));

        await UntilAsync(() => _script.Handled.Count == 61);
        AssertHandledInOrder(Enumerable.Range(0, 64).Except([21, 37, 53]), keys: 16);
        Assert.All(_script.Handled, message => Assert.Equal(1, message.Attempt));
        Assert.Single(_script.Passes, pass => pass is [21]);
        Assert.InRange(_script.Passes.Count, 7, 20);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_key_of_a_message_at_fault_continues_in_order(bool runsOnOneNode)
    {
        _script.Before = batch => batch.Any(m => m is { Value.Id: 21 or 40, Attempt: < 3 })
            ? throw new IOException()
            : Task.CompletedTask;
        await StartAsync(Retrying with { RunOnOneNode = runsOnOneNode });

        await HandleAsync(Orders(64, keys: 16));

        AssertHandledInOrder(Enumerable.Range(0, 64), keys: runsOnOneNode ? 1 : 16);
        Assert.All(_script.Handled, m => Assert.Equal(m.Value.Id is 21 or 40 ? 3 : 1, m.Attempt));
    }

    [Fact]
    public async Task Batches_that_run_at_once_keep_the_order_of_each_key_through_failures()
    {
        _script.Before = async batch =>
        {
            await Task.Yield();
            Assert.DoesNotContain(batch, m => m.Value.Id % 53 == 0 && m.Attempt < 3);
        };
        await StartAsync(Retrying with { MaxConcurrency = 8 });

        await HandleAsync(Orders(1000, keys: 100));

        AssertHandledInOrder(Enumerable.Range(0, 1000), keys: 100);
        Assert.All(_script.Handled, m => Assert.Equal(m.Value.Id % 53 == 0 ? 3 : 1, m.Attempt));
    }

    [Fact]
    public async Task A_permanent_failure_makes_one_dead_letter()
    {
        _script.Before = FailAt(21, new PermanentFailureException("No such product."));
        await StartAsync(Options);

        await HandleAsync(Orders(64, keys: 16));

        AssertHandledInOrder(Enumerable.Range(0, 64).Except([21]), keys: 16);
        var letter = Assert.Single(await ListDeadLettersAsync());
        Assert.Equal(1, letter.Attempts);
        Assert.Contains("No such product", letter.Error);
    }

    [Fact]
    public async Task An_outage_is_searched_once_and_blames_only_messages_that_ran_alone()
    {
        const int Failures = 15;
        _script.Before = _ =>
            _script.Passes.Count <= Failures ? throw new IOException() : Task.CompletedTask;
        await StartAsync(Retrying);

        await HandleAsync(Orders(64, keys: 64));

        var failed = _script.Passes.Take(Failures).ToList();
        Assert.Equal([64, 32, 16, 8, 4, 2], failed.Select(p => p.Length).Where(size => size > 1));
        AssertHandledInOrder(Enumerable.Range(0, 64), keys: 64);
        Assert.All(_script.Handled, message => Assert.Equal(
            1 + failed.Count(pass => pass.SequenceEqual([message.Value.Id])), message.Attempt));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_batch_that_is_too_large_becomes_smaller_and_stays_so(bool lacksMemory)
    {
        Exception failure = lacksMemory ? new InsufficientMemoryException() : new IOException();
        _script.Before = batch => batch.Count > 20 ? throw failure : Task.CompletedTask;
        await StartAsync(Options);

        await HandleAsync(Orders(192, keys: 16));

        Assert.Equal([64, 32], _script.Passes.Select(pass => pass.Length).Where(size => size > 20));
        AssertHandledInOrder(Enumerable.Range(0, 192), keys: 16);
        Assert.Contains("batch of 32", Assert.Single(_script.Warnings));
    }

    [Fact]
    public async Task Skipped_and_unreadable_messages_stay_out_of_a_batch()
    {
        await StartAsync(gossip => gossip.WithEventHandler<Exporter, Order>(
            Topic, Group, Retrying with { MaxAttempts = 2, RunOnOneNode = true }));
        var orders = Orders(6, keys: 1);
        var broken = OutgoingMessage.Of("{"u8.ToArray()) with
        {
            Headers = new Dictionary<string, string>
            {
                ["content-type"] = "application/json; type=order",
            },
        };
        var unknown = OutgoingMessage.Of("unknown");

        await HandleAsync([.. orders[..2], unknown, .. orders[2..4], broken, .. orders[4..]]);

        Assert.Equal(1, Node.Groups.Find(Topic, Group)!.Skipped);
        Assert.Equal([[0, 1, 2, 3], [4, 5]], _script.Passes);
        Assert.Equal(2, Assert.Single(await ListDeadLettersAsync()).Attempts);
    }

    [Theory]
    [InlineData(Reading.Before), InlineData(Reading.Caught), InlineData(Reading.After)]
    public async Task Middleware_that_reads_one_message_gets_each_alone(Reading reading)
    {
        _script.Reading = reading;
        await StartAsync(gossip => gossip.UseMiddleware<ForOneMessage>()
            .WithConsumerGroup<Exporter, Order>(Topic, Group, Options));

        await HandleAsync(Orders(100, keys: 16));

        // Only the first batch can have run before the middleware asked for its message.
        var passes = _script.Passes.Skip(reading == Reading.After ? 1 : 0).ToList();
        Assert.Equal(_script.Notes, passes.Select(pass => $"{Assert.Single(pass)}"));
        Assert.Equal(Enumerable.Range(0, 100), passes.Select(pass => pass[0]).Order());
        Assert.Contains("MessageContext.Messages", Assert.Single(_script.Warnings));
    }

    [Theory, InlineData(Reading.AtFailure), InlineData(Reading.Never)]
    public async Task Middleware_that_catches_a_failure_drops_only_the_message_at_fault(
        Reading reading)
    {
        (_script.Reading, _script.Before) = (reading, FailAt(21));
        await StartAsync(gossip => gossip.UseMiddleware<ForOneMessage>()
            .WithConsumerGroup<Exporter, Order>(Topic, Group, Options));

        await HandleAsync(Orders(64, keys: 16));

        AssertHandledInOrder(Enumerable.Range(0, 64).Except([21]), keys: 16);
        Assert.Equal(reading == Reading.Never ? [] : ["21"], _script.Notes);
        Assert.InRange(_script.Passes.Count, 7, 40);
    }

    [Fact]
    public async Task Outer_middleware_that_replaces_the_exception_does_not_hide_the_refusal()
    {
        _script.Reading = Reading.Before;
        await StartAsync(gossip => gossip.UseMiddleware<Wrapping>().UseMiddleware<ForOneMessage>()
            .WithConsumerGroup<Exporter, Order>(Topic, Group, Options));

        await HandleAsync(Orders(64, keys: 16));

        Assert.Contains("MessageContext.Messages", Assert.Single(_script.Warnings));
    }

    [Fact]
    public async Task Middleware_that_stops_waiting_drops_only_the_message_that_hangs()
    {
        _script.Before = batch => batch.Any(message => message.Value.Id == 21)
            ? new TaskCompletionSource().Task
            : Task.CompletedTask;
        await StartAsync(gossip => gossip.UseMiddleware<Impatient>()
            .WithConsumerGroup<Exporter, Order>(Topic, Group, Options));

        await HandleAsync(Orders(64, keys: 16));

        AssertHandledInOrder(Enumerable.Range(0, 64).Except([21]), keys: 16);
    }

    [Fact]
    public async Task Other_handlers_get_half_of_a_batch_that_has_failed_slowly()
    {
        var end = new TaskCompletionSource();
        _script.Before = async batch =>
        {
            // The search hangs in its first half, until the other half is handled.
            var slowly = Task.Delay(TimeSpan.FromMilliseconds(300), TimeProvider.System);
            await (batch.Count == 64 ? slowly
                : batch[0].Value.Id == _script.Passes.First()[0] ? end.Task
                : Task.CompletedTask);
            Assert.NotEqual(64, batch.Count);
        };
        await StartAsync(Options with { MaxConcurrency = 2 });

        await Node.PublishBatchAsync(Topic, Orders(64, keys: 64));

        await UntilAsync(() => _script.Handled.Count == 32);
        end.SetResult();
        await Node.Groups.WaitUntilIdleAsync(Topic, Group);
        AssertHandledInOrder(Enumerable.Range(0, 64), keys: 64);
    }

    [Fact]
    public async Task The_parts_of_a_failed_batch_neither_repeat_nor_lose_its_outputs()
    {
        _script.Before = async batch =>
        {
            foreach (var message in batch)
            {
                await Node.PublishManyAsync<string>("news", [$"{message.Value.Id}", "equal"]);
            }

            Assert.DoesNotContain(batch, message => message is { Value.Id: 5, Attempt: < 3 });
        };
        await StartAsync(Retrying);

        await HandleAsync(Orders(16, keys: 4));

        string[] expected =
            [.. Enumerable.Range(0, 16).SelectMany(id => new[] { $"{id}", "equal" })];
        Assert.Equal(expected.Order(), (await Cluster.ReadAllAsync(Node)).Order());
    }

    [Theory, InlineData(2, 1), InlineData(3, 2)]
    public async Task A_repeated_batch_publishes_again_only_if_it_has_a_further_input(
        int inputs, int outputs)
    {
        await StartAsync(services => services.AddGossip(Alone).AddMessage<Order>("order"));
        var orders = Orders(inputs, keys: 1);

        await RunAsync(orders[..2]);
        await Node.Groups.ResetAsync(Topic, Group, StartAt.Beginning);
        await RunAsync(orders[2..]);

        Assert.Equal(outputs, (await Cluster.ReadAllAsync(Node)).Count);

        async Task RunAsync(OutgoingMessage[] added)
        {
            await (added is [] ? Task.CompletedTask : Node.PublishBatchAsync(Topic, added));
            await using var worker = await Node.Groups.JoinForBatchesAsync<Order>(
                Topic, Group, (_, stop) => Node.PublishAsync("news", "changed", stop), Options);
            await Node.Groups.WaitUntilIdleAsync(Topic, Group);
        }
    }

    [Fact]
    public async Task A_batch_borrows_no_id_from_a_failed_batch_of_other_inputs()
    {
        _script.Before = async batch =>
        {
            // The first batch fails, and none of its parts uses the id of its output.
            if (batch.Count > 1 || batch[0].Value.Id > 1)
            {
                await Node.PublishAsync("news", "changed");
                await FailAt(0)(batch);
            }
        };
        await StartAsync(Options);
        var orders = Orders(3, keys: 1);

        await HandleAsync(orders[..2]);
        await HandleAsync(orders[2..]);

        Assert.Equal(["changed", "changed"], await Cluster.ReadAllAsync(Node));
    }

    [Fact]
    public async Task The_span_of_a_batch_is_linked_to_each_of_its_messages()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == GossipNode.TraceSourceName,
            Sample = (ref options) => options.Name.EndsWith(" traced", StringComparison.Ordinal)
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);
        await StartAsync(services => services.AddGossip(Alone));
        await Node.PublishAsync("traced", "a");
        await Node.PublishAsync("traced", "b");
        Activity? span = null;

        await Node.Groups.JoinForBatchesAsync<string>(
            "traced", Group, (_, _) => Task.FromResult(span = Activity.Current), Options);

        await Node.Groups.WaitUntilIdleAsync("traced", Group);
        Assert.Equal(2, span!.GetTagItem("messaging.batch.message_count"));
        Assert.Equal(2, span.Links.DistinctBy(link => link.Context.TraceId).Count());
    }

    [Fact]
    public async Task A_batch_that_a_stop_cancels_is_neither_split_nor_counted()
    {
        await StartAsync(services => services.AddGossip(Alone).AddMessage<Order>("order"));
        await Node.PublishBatchAsync(Topic, Orders(10, keys: 5));
        var worker = await Node.Groups.JoinForBatchesAsync<Order>(Topic, Group, (batch, stop) =>
        {
            _script.Notes.Enqueue($"{batch.Count}");
            return Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stop);
        }, Options with { LeaveTimeout = TimeSpan.FromMilliseconds(500) });
        await UntilAsync(() => !_script.Notes.IsEmpty);

        await worker.DisposeAsync();

        await Node.Groups.JoinForBatchesAsync<Order>(
            Topic, Group, new Exporter(_script, new()).HandleAsync, Options);
        await Node.Groups.WaitUntilIdleAsync(Topic, Group);
        Assert.Equal(["10"], _script.Notes);
        AssertHandledInOrder(Enumerable.Range(0, 10), keys: 5);
        Assert.All(_script.Handled, message => Assert.Equal(1, message.Attempt));
    }

    [Theory, InlineData(0, 1), InlineData(10_001, 1), InlineData(10, -1), InlineData(10, 30)]
    public async Task A_size_or_a_wait_out_of_range_is_refused(int size, int seconds)
    {
        await StartAsync(services => services.AddGossip(Alone));
        var options =
            Options with { MaxBatchSize = size, MaxBatchWait = TimeSpan.FromSeconds(seconds) };

        var error = await Assert.ThrowsAsync<ArgumentException>(() => JoinAsync(options));

        Assert.Contains(size == 10 ? "MaxBatchWait" : "MaxBatchSize", error.Message);
        await JoinAsync(seconds == 30
            ? options with { StuckAfter = TimeSpan.FromMinutes(1) }
            : options with { MaxBatchSize = 1, MaxBatchWait = TimeSpan.Zero });

        Task JoinAsync(ConsumerGroupOptions chosen) => Node.Groups
            .JoinForBatchesAsync<string>(Topic, Group, (_, _) => Task.CompletedTask, chosen);
    }

    private static OutgoingMessage[] Orders(int count, int keys) =>
    [
        .. Enumerable.Range(0, count)
            .Select(id => OutgoingMessage.Of(new Order(id)) with { PartitionKey = $"{id % keys}" }),
    ];

    private static Func<IReadOnlyList<Message<Order>>, Task> FailAt(int id, Exception? e = null) =>
        batch => batch.Any(message => message.Value.Id == id)
            ? throw e ?? new IOException()
            : Task.CompletedTask;

    private void AssertHandledInOrder(IEnumerable<int> ids, int keys) => Assert.Equal(
        ids.OrderBy(id => id % keys),
        _script.Handled.Select(message => message.Value.Id).OrderBy(id => id % keys));

    private Task UntilAsync(Func<bool> condition) => GroupRig.UntilAsync(
        condition, () => string.Join(" | ", _script.Passes.Select(pass => string.Join(' ', pass))));

    private async Task HandleAsync(OutgoingMessage[] messages)
    {
        await Node.PublishBatchAsync(Topic, messages);
        await Node.Groups.WaitUntilIdleAsync(Topic, Group);
    }

    private ValueTask<List<GroupDeadLetter>> ListDeadLettersAsync() =>
        Node.Groups.ReadDeadLettersAsync(Topic, Group).ToListAsync();

    private Task StartAsync(ConsumerGroupOptions options) =>
        StartAsync(gossip => gossip.WithConsumerGroup<Exporter, Order>(Topic, Group, options));

    private Task StartAsync(Func<GossipBuilder, GossipBuilder> register) => StartAsync(
        (IServiceCollection all) => register(all.AddGossip(Alone).AddMessage<Order>("order")));

    private Task StartAsync(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerFactory>(_script.Log);
        add(builder.Services.AddSingleton(_script).AddScoped<Scope>());
        _host = builder.Build();
        return _host.StartAsync();
    }

    /// <summary>When middleware reads <see cref="MessageContext.Message"/>.</summary>
    public enum Reading
    {
        Never,
        Before,
        Caught,
        After,
        AtFailure,
    }

    internal sealed record Order(int Id);

    internal sealed class Scope;

    internal sealed class Script
    {
        public Func<IReadOnlyList<Message<Order>>, Task> Before { get; set; } =
            _ => Task.CompletedTask;

        public Reading Reading { get; set; }

        public ConcurrentQueue<int[]> Passes { get; } = new();

        public ConcurrentQueue<Message<Order>> Handled { get; } = new();

        public ConcurrentQueue<string> Notes { get; } = new();

        public ConcurrentQueue<Scope> Scopes { get; } = new();

        public LoggedWarnings Log { get; } = new();

        public IEnumerable<string> Warnings => Log.With("batch");
    }

    internal sealed class Exporter(Script script, Scope scope) : IBatchHandler<Order>
    {
        public async Task HandleAsync(
            IReadOnlyList<Message<Order>> messages, CancellationToken cancellationToken)
        {
            script.Scopes.Enqueue(scope);
            script.Passes.Enqueue([.. messages.Select(message => message.Value.Id)]);
            await script.Before(messages);
            messages.ToList().ForEach(script.Handled.Enqueue);
        }
    }

    internal sealed class Counting(Script script, Scope scope) : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            script.Scopes.Enqueue(scope);
            script.Notes.Enqueue($"{context.Messages.Count}");
            return next(context);
        }
    }

    internal sealed class Wrapping : IMessageMiddleware
    {
        public async Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            if (await Record.ExceptionAsync(() => next(context)) is { } error)
            {
                throw new IOException("The message has failed.", error);
            }
        }
    }

    internal sealed class Impatient : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next) =>
            Task.WhenAny(next(context), Task.CompletedTask);
    }

    /// <summary>Was written without batches in mind, and gives up on a message that fails.
    /// </summary>
    internal sealed class ForOneMessage(Script script) : IMessageMiddleware
    {
        public async Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            ReadIf(Reading.Before);
            _ = Record.Exception(() => ReadIf(Reading.Caught));
            if (await Record.ExceptionAsync(() => next(context)) is not null)
            {
                ReadIf(Reading.AtFailure);
            }

            ReadIf(Reading.After);

            void ReadIf(Reading moment)
            {
                if (script.Reading == moment)
                {
                    script.Notes.Enqueue($"{((Order)context.Message.Value).Id}");
                }
            }
        }
    }
}
