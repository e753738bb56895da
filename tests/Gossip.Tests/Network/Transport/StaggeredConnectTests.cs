using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Actors.Network.Transport;

namespace Gossip.Tests.Transport;

/// <summary>Which address of a host wins, by attempts that the test answers.</summary>
public sealed class StaggeredConnectTests
{
    private static readonly CancellationToken Go = CancellationToken.None;
    private readonly Dictionary<IPAddress, TaskCompletionSource<Connection>> _attempts = [];
    private readonly Channel<IPAddress> _begun = Channel.CreateUnbounded<IPAddress>();
    private readonly SteppedTime _time = new();
    private readonly StaggeredConnect<Connection> _staggered;

    public StaggeredConnectTests() => _staggered = new(
        (address, stop) =>
        {
            var attempt = _attempts[address] = new();
            stop.Register(() => attempt.TrySetCanceled(stop));
            _begun.Writer.TryWrite(address);
            return attempt.Task;
        },
        _time);

    [Fact]
    [Row("C6")]
    public async Task An_address_that_drops_packets_takes_no_time_of_the_next()
    {
        var (hole, good) = (At(1), At(2));
        var connecting = _staggered.ConnectAsync([hole, good], Go);
        Assert.Equal(hole, await _begun.Reader.ReadAsync());
        Assert.False(_begun.Reader.TryRead(out _));

        Assert.Equal(TimeSpan.FromMilliseconds(250), await _time.StepAsync());
        Assert.Equal(good, await _begun.Reader.ReadAsync());
        var connection = new Connection();
        _attempts[good].SetResult(connection);

        Assert.Same(connection, await connecting);
        Assert.False(connection.IsClosed);
        Assert.True(_attempts[hole].Task.IsCanceled);
    }

    [Fact]
    public async Task The_first_may_still_win_after_others_began()
    {
        var connecting = _staggered.ConnectAsync([At(1), At(2)], Go);
        await _time.StepAsync();
        Assert.Equal([At(1), At(2)], [await BegunAsync(), await BegunAsync()]);
        _attempts[At(1)].SetResult(new());
        Assert.Same(await _attempts[At(1)].Task, await connecting);
        Assert.True(_attempts[At(2)].Task.IsCanceled);
    }

    [Fact]
    public async Task A_refusal_begins_the_next_at_once_and_the_last_is_told()
    {
        var connecting = _staggered.ConnectAsync([At(1), At(2)], Go);
        _attempts[await BegunAsync()].SetException(Refusal(SocketError.HostUnreachable));
        _attempts[await BegunAsync()].SetException(Refusal(SocketError.ConnectionRefused));
        var told = await Assert.ThrowsAsync<SocketException>(() => connecting);
        Assert.Equal(SocketError.ConnectionRefused, told.SocketErrorCode);
    }

    [Fact]
    public async Task An_attempt_that_succeeds_too_late_is_closed()
    {
        var (won, late) = (new Connection(), new Connection());
        var staggered = new StaggeredConnect<Connection>(
            async (address, stop) =>
            {
                if (address.Equals(At(2)))
                {
                    return won;
                }

                var givenUp = new TaskCompletionSource();
                await using var _ = stop.Register(givenUp.SetResult);
                await givenUp.Task;
                return late;
            },
            _time);
        var connecting = staggered.ConnectAsync([At(1), At(2)], Go);
        await _time.StepAsync();
        Assert.Same(won, await connecting);
        Assert.Equal((false, true), (won.IsClosed, late.IsClosed));
    }

    [Fact]
    public async Task Both_families_are_tried_early()
    {
        var connecting = _staggered.ConnectAsync(
            [IPAddress.Parse("fd00::1"), IPAddress.Parse("fd00::2"), At(1)], Go);
        var tried = new List<string>();
        for (var i = 0; i < 3; i++)
        {
            var address = await BegunAsync();
            tried.Add(address.ToString());
            _attempts[address].SetException(Refusal(SocketError.ConnectionRefused));
        }

        Assert.Equal(["fd00::1", "10.0.0.1", "fd00::2"], tried);
        await Assert.ThrowsAsync<SocketException>(() => connecting);
    }

    [Fact]
    public async Task Whoever_gives_up_leaves_nothing_running()
    {
        using var late = new CancellationTokenSource();
        var connecting = _staggered.ConnectAsync([At(1)], late.Token);
        await BegunAsync();
        await late.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
        Assert.True(_attempts[At(1)].Task.IsCanceled);
    }

    private static IPAddress At(byte last) => new([10, 0, 0, last]);

    private static SocketException Refusal(SocketError error) => new((int)error);

    private async Task<IPAddress> BegunAsync() => await _begun.Reader.ReadAsync();

    private sealed class Connection : IDisposable
    {
        public bool IsClosed { get; private set; }

        public void Dispose() => IsClosed = true;
    }

    /// <summary>Time that passes only when the test says so: one timer at a time.</summary>
    private sealed class SteppedTime : TimeProvider
    {
        private readonly Channel<(TimeSpan Due, Action Fire)> _timers =
            Channel.CreateUnbounded<(TimeSpan, Action)>();

        /// <summary>Fires the next timer that is set; after what time it was due.</summary>
        public async Task<TimeSpan> StepAsync()
        {
            var (due, fire) = await _timers.Reader.ReadAsync();
            fire();
            return due;
        }

        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _timers.Writer.TryWrite((dueTime, () => callback(state)));
            return new Timer();
        }

        private sealed class Timer : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => true;

            public void Dispose()
            {
            }

            public ValueTask DisposeAsync() => ValueTask.CompletedTask;
        }
    }
}
