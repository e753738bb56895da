using Gossip.Actors.Platform.Threading;

namespace Gossip.Tests.Threading;

public sealed class HandOffTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly AsyncLocal<string?> Scope = new();

    [Fact]
    public async Task A_thread_continues_with_its_item_and_does_not_pass_on_its_context()
    {
        // A thread that is interrupted for long gives the item up, so there are several attempts.
        var isKept = false;
        for (var attempt = 0; attempt < 100 && !isKept; attempt++)
        {
            isKept = await Task.Run(() =>
            {
                var item = new Item();
                Scope.Value = "request";
                HandOff.Run(HandOff.Schedule, item);
                Assert.Equal("request", Scope.Value);
                Assert.Null(item.SeenScope);
                return item.ThreadId == Environment.CurrentManagedThreadId;
            });
        }

        Assert.True(isKept);
    }

    [Fact]
    public Task Only_the_first_item_waits_for_the_current_one() => InTurnAsync(() =>
    {
        var (first, second) = (new Item(), new Item());
        HandOff.Schedule(first);
        HandOff.Schedule(second);

        Assert.True(second.HasRun());
        Assert.Equal(0, first.ThreadId);
    });

    [Fact]
    public Task A_released_item_does_not_wait_for_the_current_one() => InTurnAsync(() =>
    {
        var item = new Item();
        HandOff.Schedule(item);
        HandOff.Release();

        Assert.True(item.HasRun());
    });

    [Fact]
    public async Task An_item_runs_although_the_action_that_scheduled_it_has_failed()
    {
        var item = new Item();

        await Assert.ThrowsAsync<IOException>(() => InTurnAsync(() =>
        {
            HandOff.Schedule(item);
            throw new IOException();
        }));

        Assert.True(item.HasRun());
    }

    [Fact]
    public void A_thread_outside_the_pool_runs_no_item()
    {
        var item = new Item();
        var thread = new Thread(() => HandOff.Run(HandOff.Schedule, item));
        thread.Start();

        Assert.True(item.HasRun());
        Assert.NotEqual(thread.ManagedThreadId, item.ThreadId);
    }

    [Fact]
    public void A_thread_that_has_work_of_its_own_leaves_the_item_to_the_pool()
    {
        var item = new Item();
        var thread = new Thread(() => HandOff.RunWhileFree(HandOff.Schedule, item, () => false));
        thread.Start();

        Assert.True(item.HasRun());
        Assert.NotEqual(thread.ManagedThreadId, item.ThreadId);
    }

    private static Task InTurnAsync(Action action) =>
        Task.Run(() => HandOff.Run(run => run(), action));

    private sealed class Item : IThreadPoolWorkItem
    {
        private volatile int _threadId;

        public int ThreadId => _threadId;

        public string? SeenScope { get; private set; }

        public void Execute()
        {
            (SeenScope, Scope.Value) = (Scope.Value, "item");
            _threadId = Environment.CurrentManagedThreadId;
        }

        public bool HasRun() => SpinWait.SpinUntil(() => _threadId != 0, Patience);
    }
}
