using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Checks passwords on a few threads of its own, so that hashing cannot occupy the thread pool.
/// The clients' addresses take turns, and so do the users of one address, so that none of them can
/// keep the others waiting. Thread-safe.
/// </summary>
internal sealed class HashQueue(int threadsMax, int waitingMax)
{
    private readonly Lock _gate = new();
    private readonly FairQueue<Check> _waiting = new();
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
    public Task<bool> RunAsync(MqttCredentials client, Func<bool> verify, CancellationToken stop)
    {
        var check = new Check(verify, stop);
        if (Add(check, [SourceOf(client.RemoteEndPoint), client.UserName ?? ""]))
        {
            BlockingWork.Start(RunNext);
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
    private bool Add(Check check, ReadOnlySpan<object> groups)
    {
        using var scope = _gate.EnterScope();
        if (_waiting.Count >= waitingMax)
        {
            var refused = _waiting.RemoveInFavorOf(groups) ?? check;
            refused.Refuse();
            if (refused == check)
            {
                return false;
            }
        }

        _waiting.Add(check, groups);
        var needsThread = _threads < threadsMax;
        _threads += needsThread ? 1 : 0;
        return needsThread;
    }

    private bool RunNext()
    {
        var check = DequeueOrRetireThread();
        check?.Run();
        return check is not null;
    }

    /// <summary>If it returns null, the calling thread must end.</summary>
    private Check? DequeueOrRetireThread()
    {
        using var scope = _gate.EnterScope();
        if (_waiting.Count > 0)
        {
            return _waiting.Dequeue();
        }

        _threads--;
        return null;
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
