using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Runtime;

public sealed class ShutdownWaitTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly Task _stuck = new TaskCompletionSource().Task;

    [Fact]
    public async Task The_clock_of_the_node_ends_the_wait()
    {
        var wait = Clocks.WaitInShutdownAsync(_stuck, TimeSpan.FromHours(1), _time);
        Assert.False(wait.IsCompleted);

        _time.Advance(TimeSpan.FromHours(1));

        await wait.WaitAsync(Deadline);
    }

    [Fact]
    public Task The_wait_ends_although_the_clock_stands_still() => Clocks
        .WaitInShutdownAsync(_stuck, TimeSpan.FromMilliseconds(1), _time).WaitAsync(Deadline);
}
