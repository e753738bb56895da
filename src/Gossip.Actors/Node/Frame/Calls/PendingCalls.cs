using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>Calls that wait for the answer of a state machine.</summary>
internal sealed class PendingCalls
{
    private readonly ConcurrentDictionary<CallId, Call> _calls = new();
    private long _last;
    private volatile GossipException? _closed;

    /// <summary>Completes when every call to a topic is answered.</summary>
    public Task IdleAsync() =>
        Task.WhenAll(_calls.Values.Where(c => c.To is MachineId.Topic).Select(c => c.Ended));

    /// <summary>Registers a call.</summary>
    /// <param name="to">Who answers.</param>
    /// <param name="ended">Takes the answer or the failure, on the thread that gives it.</param>
    public (CallId Call, Task<T> Answer) Begin<T>(MachineId to, Action<Task<T>>? ended = null)
    {
        var id = new CallId(Interlocked.Increment(ref _last));
        var call = new Call<T>(to, ended);
        _calls[id] = call;
        if (_closed is { } reason)
        {
            Fail(id, reason);
        }

        return (id, call.Ended);
    }

    public void Answer<T>(CallId id, T answer) => (Take(id) as Call<T>)?.Answer(answer);

    public void Fail(CallId id, GossipException reason) => Take(id)?.Fail(reason);

    /// <summary>Fails all calls to a state machine that ended.</summary>
    public void FailAll(MachineId to, GossipException reason)
    {
        // A caller may retry at once, and its new call has nothing to do with this failure.
        var waiting = _calls.Where(call => call.Value.To.Equals(to)).ToList();
        foreach (var (id, _) in waiting)
        {
            Fail(id, reason);
        }
    }

    /// <summary>Fails all waiting calls, and every later one.</summary>
    public void Close(GossipException reason)
    {
        _closed = reason;
        foreach (var id in _calls.Keys)
        {
            Fail(id, reason);
        }
    }

    private Call? Take(CallId id) => _calls.TryRemove(id, out var call) ? call : null;

    private abstract class Call(MachineId to)
    {
        public MachineId To => to;

        public abstract Task Ended { get; }

        public abstract void Fail(Exception reason);
    }

    private sealed class Call<T>(MachineId to, Action<Task<T>>? ended) : Call(to)
    {
        /// <summary>The caller continues on another thread.</summary>
        private readonly TaskCompletionSource<T> _answer =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task<T> Ended => _answer.Task;

        public void Answer(T answer)
        {
            _answer.SetResult(answer);
            ended?.Invoke(Ended);
        }

        public override void Fail(Exception reason)
        {
            _answer.SetException(reason);
            _ = Ended.ObserveFailure();
            ended?.Invoke(Ended);
        }
    }
}
