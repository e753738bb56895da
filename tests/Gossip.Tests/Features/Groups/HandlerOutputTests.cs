using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>What a handler publishes if it fails and is tried again.</summary>
[Row("G54")]
public sealed class HandlerOutputTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly PublishOptions Timer = new() { Delay = Hour, DelayKey = "timer" };

    private readonly ShiftedClock _clock = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    public async Task InitializeAsync()
    {
        _cluster = new() { Time = _ => _clock };
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task No_output_is_lost_if_a_retry_publishes_only_the_open_items()
    {
        var open = new Queue<string>(["a", "b", "c"]);
        List<string> receipts = [];

        await HandleAsync(2, async attempt =>
        {
            while (open.TryDequeue(out var item))
            {
                receipts.Add((await _node.PublishAsync("news", item)).Id);
                Assert.NotEqual(1, attempt);
            }
        });

        Assert.Distinct(receipts);
        Assert.Equal(["a", "b", "c"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task Equal_outputs_are_counted_and_not_repeated_in_any_order()
    {
        await HandleAsync(2, attempt => _node.PublishManyAsync<string>(
            "news", attempt == 1 ? ["a", "a", "b"] : ["c", "b", "a", "a", "a"]));

        Assert.Equal(["a", "a", "b", "c", "a"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task No_timer_is_lost_that_differs_from_another_only_by_its_delay()
    {
        await HandleAsync(3, attempt => _node.PublishAsync(
            "news", "remind", new PublishOptions { Delay = attempt == 1 ? Hour : 2 * Hour }));

        Assert.Equal(2, (await WaitingAsync()).Length);
    }

    [Fact]
    public async Task A_timer_that_each_attempt_sets_cancels_and_sets_fires_once()
    {
        await HandleAsync(3, async _ =>
        {
            await _node.PublishAsync("news", "due", Timer);
            await _node.CancelDelayedAsync("news", "timer");
            await _node.PublishAsync("news", "due", Timer);
        });

        Assert.Equal(["timer"], await WaitingAsync());
        await FireAsync();
        Assert.Equal(["due"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task A_repeated_timer_that_has_fired_still_replaces_the_one_with_its_key()
    {
        await HandleAsync(2, async attempt =>
        {
            await _node.PublishAsync("news", "first", Timer with { Delay = TimeSpan.Zero });
            if (attempt == 1)
            {
                await _node.SubscribeAsync<string>("news").FirstAsync();
                await _node.PublishAsync("news", "replaced", Timer);
            }
        });

        await FireAsync();
        Assert.Equal(["first"], await Cluster.ReadAllAsync(_node));
    }

    [Theory]
    [InlineData("A B A", "A", false)]
    [InlineData("A B A", "A", true)]
    [InlineData("AB A", "A", false)]
    [InlineData("ABA ABA", "A", false)]
    [InlineData("AB AB", "B", true)]
    public async Task The_last_put_of_a_latest_value_is_never_lost(
        string attempts, string last, bool isBatch)
    {
        var values = await _node.OpenLatestAsync<string>("news");
        var puts = attempts.Split(' ');

        await HandleAsync(puts.Length, async attempt =>
        {
            var texts = puts[attempt - 1].Select(letter => $"{letter}").ToList();
            if (isBatch)
            {
                await values.WriteAsync(texts.Select(text => LatestWrite.Put("key", text)));
                return;
            }

            foreach (var text in texts)
            {
                await values.PutAsync("key", text);
            }
        });

        Assert.Equal(last, (await values.GetAsync("key"))!.Value);
        await values.PutAsync("other", "end");
        Assert.Equal([last, "end"], (await MessageIdTests.ReadToEndAsync(_node)).TakeLast(2));
    }

    [Fact]
    public async Task A_put_that_is_still_the_latest_value_is_not_repeated()
    {
        var values = await _node.OpenLatestAsync<string>("news");

        await HandleAsync(3, _ => values.PutAsync("key", "A"));

        Assert.Equal(["A"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task The_tenth_failed_attempt_that_publishes_something_new_is_the_last()
    {
        // Only the odd attempts publish something new.
        await HandleAsync(100, attempt => _node.PublishAsync("news", $"{(attempt + 1) / 2}"));

        var letter = await _node.Groups.ReadDeadLettersAsync("orders", "billing").SingleAsync();
        Assert.Equal(19, letter.Attempts);
        Assert.Matches("new messages in 10 failed attempts.*IOException: down$", letter.Error);
        Assert.Equal(10, (await Cluster.ReadAllAsync(_node)).Count);
    }

    [Fact]
    public async Task A_handler_that_publishes_the_same_content_gets_all_its_attempts()
    {
        await HandleAsync(15, _ => _node.PublishAsync("news", "same"));

        Assert.Empty(await _node.Groups.ReadDeadLettersAsync("orders", "billing").ToListAsync());
        Assert.Equal(["same"], await Cluster.ReadAllAsync(_node));
    }

    /// <summary>Handles one message, and fails at the end of all attempts but the last.</summary>
    private async Task HandleAsync(int attempts, Func<int, Task> publish)
    {
        await _node.PublishAsync("orders", "order");
        await using var worker = await _node.Groups.JoinAsync<string>(
            "orders", "billing",
            async (message, _) =>
            {
                await publish(message.Attempt);
                if (message.Attempt < attempts)
                {
                    throw new IOException("down");
                }
            },
            GroupRig.Options with
            {
                MaxAttempts = 100,
                MaxRetryDelay = GroupRig.Options.RetryDelay,
            });
        await _node.Groups.WaitUntilIdleAsync("orders", "billing");
    }

    private async Task<string[]> WaitingAsync() => Array.ConvertAll(
        await _node.DelayedMessages.ListAsync(_node.GetTopic(Cluster.Topic), null, 100, default),
        schedule => schedule.Name);

    private Task FireAsync()
    {
        _clock.Skip(Hour);
        return Cluster.UntilAsync(
            async () => await WaitingAsync() is [], () => "a timer is still waiting");
    }
}
