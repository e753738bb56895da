using System.Threading.Channels;

namespace Gossip.Actors.Features.Requests;

/// <summary>
/// The requests or probes that wait for a responder. Each topic has a share, so that one site
/// cannot cause the requests of the others to be refused. Thread-safe.
/// </summary>
internal sealed class RequestQueue
{
    /// <summary>At 32 handlers of 300 ms, the last of these waits for the default timeout.
    /// </summary>
    public const int RequestsPerTopicMax = 1024;

    /// <summary>The default quota for messages in transit.</summary>
    public const int BytesPerTopicMax = 16 * 1024 * 1024;

    /// <summary>All topics of a pattern together get this many shares.</summary>
    private const int Shares = 8;

    private readonly Channel<ChannelMessage> _requests =
        Channel.CreateBounded<ChannelMessage>(Shares * RequestsPerTopicMax);

    private readonly Lock _gate = new();
    private readonly Dictionary<RequestChannel, (int Count, long Bytes)> _use = [];
    private long _bytes;

    public bool IsEmpty => _requests.Reader.Count == 0;

    /// <summary>Returns false if the queue is full or closed.</summary>
    public bool TryAdd(ChannelMessage request)
    {
        lock (_gate)
        {
            var (count, bytes) = _use.GetValueOrDefault(request.Channel);
            if (count >= RequestsPerTopicMax || bytes >= BytesPerTopicMax
                || _bytes >= Shares * BytesPerTopicMax || !_requests.Writer.TryWrite(request))
            {
                return false;
            }

            Count(request, 1);
            return true;
        }
    }

    /// <summary>Waits for the next request. Returns null when the queue is closed and empty.
    /// </summary>
    public async ValueTask<ChannelMessage?> NextAsync()
    {
        try
        {
            // Unlike WaitToReadAsync, this wakes only one of the waiting handlers.
            var request = await _requests.Reader.ReadAsync().ConfigureAwait(false);
            lock (_gate)
            {
                Count(request, -1);
            }

            return request;
        }
        catch (ChannelClosedException)
        {
            return null;
        }
    }

    /// <summary>Removes and returns the requests that wait now.</summary>
    public List<ChannelMessage> TakeAll()
    {
        List<ChannelMessage> taken = [];
        lock (_gate)
        {
            while (_requests.Reader.TryRead(out var request))
            {
                Count(request, -1);
                taken.Add(request);
            }
        }

        return taken;
    }

    public void Close() => _requests.Writer.TryComplete();

    private void Count(ChannelMessage request, int change)
    {
        var size = (long)change * request.Size;
        var (count, bytes) = _use.GetValueOrDefault(request.Channel);
        _bytes += size;
        _use[request.Channel] = (count + change, bytes + size);
        if (count + change == 0)
        {
            _use.Remove(request.Channel);
        }
    }
}
