using System.Net;
using System.Net.Sockets;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Checks passwords on a few threads of its own, so that hashing cannot occupy the thread pool.
/// The clients' addresses take turns, so that one of them cannot keep the others waiting.
/// Thread-safe.
/// </summary>
internal sealed class HashQueue(int threadsMax, int waitingMax)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, LinkedList<Check>> _waiting = [];
    private readonly Queue<IPAddress> _turns = new();
    private int _count;
    private int _threads;

    /// <summary>
    /// Uses at most half of the processors, and half of the places for connections that have not
    /// authenticated.
    /// </summary>
    public HashQueue(MqttOptions options)
        : this(
            Math.Clamp(Environment.ProcessorCount / 2, 1, 4),
            Math.Clamp(options.MaxConnections / 2, 32, 2048))
    {
    }

    /// <exception cref="MqttRefusalException">Too many checks are waiting.</exception>
    public Task<bool> RunAsync(EndPoint? client, Func<bool> verify, CancellationToken stop)
    {
        var check = new Check(verify, stop);
        if (Add(SourceOf(client), check))
        {
            _ = Task.Factory.StartNew(
                RunAll, CancellationToken.None, TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
        }

        return check.Result.Task.WaitAsync(stop);
    }

    /// <summary>One machine can use all IPv6 addresses that share the first 64 bits.</summary>
    private static IPAddress SourceOf(EndPoint? client) => (client as IPEndPoint)?.Address switch
    {
        null => IPAddress.None,
        { IsIPv4MappedToIPv6: true } mapped => mapped.MapToIPv4(),
        { AddressFamily: AddressFamily.InterNetworkV6 } address =>
            new((byte[])[.. address.GetAddressBytes()[..8], .. new byte[8]]),
        var address => address,
    };

    /// <summary>Returns whether the caller must start a thread.</summary>
    private bool Add(IPAddress source, Check check)
    {
        using var scope = _gate.EnterScope();
        if (_count >= waitingMax)
        {
            var longest = _waiting.Values.MaxBy(checks => checks.Count)!;
            var own = _waiting.GetValueOrDefault(source)?.Count ?? 0;
            if (longest.Count <= own + 1)
            {
                check.Refuse();
                return false;
            }

            longest.Last!.Value.Refuse();
            longest.RemoveLast();
            _count--;
        }

        if (_waiting.TryAdd(source, []))
        {
            _turns.Enqueue(source);
        }

        _waiting[source].AddLast(check);
        _count++;
        var needsThread = _threads < threadsMax;
        _threads += needsThread ? 1 : 0;
        return needsThread;
    }

    private void RunAll()
    {
        while (TakeNext() is { } check)
        {
            check.Run();
        }
    }

    /// <summary>If it returns null, the calling thread must end.</summary>
    private Check? TakeNext()
    {
        using var scope = _gate.EnterScope();
        if (!_turns.TryDequeue(out var source))
        {
            _threads--;
            return null;
        }

        var checks = _waiting[source];
        var next = checks.First!.Value;
        checks.RemoveFirst();
        _count--;
        if (checks.Count > 0)
        {
            _turns.Enqueue(source);
        }
        else
        {
            _waiting.Remove(source);
        }

        return next;
    }

    private sealed class Check(Func<bool> verify, CancellationToken stop)
    {
        public TaskCompletionSource<bool> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Run()
        {
            try
            {
                Result.SetResult(!stop.IsCancellationRequested && verify());
            }
            catch (Exception e)
            {
                Result.SetException(e);
            }
        }

        public void Refuse()
        {
            if (!stop.IsCancellationRequested)
            {
                Result.SetException(new MqttRefusalException(
                    Reason.ServerBusy, "Too many passwords are waiting to be checked."));
            }
        }
    }
}
