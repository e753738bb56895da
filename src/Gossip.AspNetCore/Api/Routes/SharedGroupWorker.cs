using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// The node's worker in a consumer group, shared by all HTTP clients. It times their deliveries
/// itself, so that each client can choose and extend its timeout, and it leaves the group when no
/// client uses it. Thread-safe.
/// </summary>
internal sealed class SharedGroupWorker
{
    /// <summary>The node and the client buffer a whole answer. Its first message always fits.
    /// </summary>
    private const long AnswerBytesMax = 4 * 1024 * 1024;

    /// <summary>Enough for a client to send its next fetch, also after a retry.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private static readonly ConsumerGroupOptions Options =
        new() { AckTimeout = Timeout.InfiniteTimeSpan };

    /// <summary>A fetch outlasts the start, or a client that polls would get nothing.</summary>
    private static readonly TimeSpan StartTime = Options.JoinTimeout + TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Lease> _leases = [];
    private readonly Task<ConsumerGroupWorker> _joined;
    private readonly TimeProvider _time;
    private readonly string _filter;
    private readonly long _startedAt;
    private long _usedAt;
    private int _fetches;
    private bool _isClosed;

    public SharedGroupWorker(
        ConsumerGroups groups, string topic, string group, MessageSelector? filter, StartAt start,
        TimeProvider time, CancellationToken stopping)
    {
        (_time, _filter) = (time, TextOf(filter));
        _startedAt = _usedAt = time.GetTimestamp();
        _joined = groups.JoinAsync(
            topic, group, Options with { Filter = filter, Start = start }, stopping);
        Left = RunAsync(stopping);
    }

    /// <summary>Completes when the worker has left, or could not join.</summary>
    public Task Left { get; }

    /// <summary>Returns null if the worker is leaving.</summary>
    /// <exception cref="GossipException">The worker could not join.</exception>
    /// <exception cref="ApiException">The worker has another filter.</exception>
    public async Task<FetchedMessage[]?> TryFetchAsync(
        FetchRequestShape request, MessageSelector? filter, CancellationToken stop)
    {
        var worker = await _joined.WaitAsync(stop);
        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }

            // Clients that took turns with their filters would acknowledge each other's messages.
            if (TextOf(filter) != _filter)
            {
                throw new ApiException(StatusCodes.Status409Conflict, "group-filter-differs",
                    $"This node's worker of the group has {_filter}, but the request has "
                    + $"{TextOf(filter)}. Use another group for other messages. To change the "
                    + $"filter, stop the group's clients and wait {IdleTimeout.Seconds} seconds.");
            }

            _fetches++;
        }

        try
        {
            var wait = TimeSpan.FromSeconds(Math.Max(
                request.WaitSeconds, (StartTime - _time.GetElapsedTime(_startedAt)).TotalSeconds));
            return await LeaseAsync(
                await worker.FetchAsync(request.Max, wait, stop),
                TimeSpan.FromSeconds(request.AckTimeoutSeconds));
        }
        catch (ObjectDisposedException e)
        {
            throw new OperationCanceledException("The node is shutting down.", e);
        }
        finally
        {
            lock (_gate)
            {
                (_fetches, _usedAt) = (_fetches - 1, _time.GetTimestamp());
            }
        }
    }

    public Task<int> AcknowledgeAsync(long[] tokens) =>
        SettleAsync(tokens, (worker, held) => worker.AcknowledgeAsync(held));

    public Task<int> RejectAsync(long[] tokens, string error, bool isPermanent) =>
        SettleAsync(tokens, (worker, held) => isPermanent
            ? worker.RejectPermanentlyAsync(held, error)
            : worker.RejectAsync(held, error));

    public Task<int> ReleaseAsync(long[] tokens) =>
        SettleAsync(tokens, (worker, held) => worker.ReleaseAsync(held));

    /// <summary>Restarts the timeout of deliveries, and returns how many were valid.</summary>
    public int Extend(long[] tokens)
    {
        lock (_gate)
        {
            var valid = tokens.Distinct().Select(token => _leases.GetValueOrDefault(token))
                .OfType<Lease>().Where(lease => !lease.IsExpired).ToList();
            valid.ForEach(lease => lease.RenewedAt = _time.GetTimestamp());
            return valid.Count;
        }
    }

    /// <summary>Makes the worker leave if no client has used it for the given time.</summary>
    public bool TryClose(TimeSpan idle)
    {
        lock (_gate)
        {
            return _isClosed |=
                _fetches == 0 && _leases.Count == 0 && _time.GetElapsedTime(_usedAt) >= idle;
        }
    }

    internal static FetchedMessage[] FirstThatFit(IEnumerable<FetchedMessage> messages)
    {
        var bytes = 0L;
        return
        [
            .. messages.TakeWhile((fetched, index) =>
                (bytes += fetched.Message.Value.Length) <= AnswerBytesMax || index == 0),
        ];
    }

    private static string TextOf(MessageSelector? selector) =>
        selector?.ToFilter() is { } filter ? $"the filter {filter}" : "no filter";

    private async Task<FetchedMessage[]> LeaseAsync(
        IReadOnlyList<FetchedMessage> messages, TimeSpan timeout)
    {
        var lease = new Lease(timeout) { RenewedAt = _time.GetTimestamp() };
        lock (_gate)
        {
            foreach (var message in messages)
            {
                _leases[message.Token] = lease;
            }
        }

        var answer = FirstThatFit(messages);
        await ReleaseAsync([.. messages.Skip(answer.Length).Select(message => message.Token)]);
        return answer;
    }

    private async Task<int> SettleAsync(
        long[] tokens, Func<ConsumerGroupWorker, long[], Task<int>> settle)
    {
        long[] held;
        lock (_gate)
        {
            held = Array.FindAll(tokens, _leases.ContainsKey);
        }

        // If the call fails, the leases stay, so that their timeout still frees the buckets.
        var valid = held.Length == 0 ? 0 : await settle(await _joined, held);
        lock (_gate)
        {
            foreach (var token in held)
            {
                if (_leases.Remove(token, out var lease) && !lease.IsExpired)
                {
                    _usedAt = _time.GetTimestamp();
                }
            }
        }

        return valid;
    }

    private async Task RunAsync(CancellationToken stopping)
    {
        await ((Task)_joined).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_joined.IsCompletedSuccessfully)
        {
            return;
        }

        await using var worker = await _joined;
        while (!stopping.IsCancellationRequested && !TryClose(IdleTimeout))
        {
            await Task.Delay(CheckInterval, _time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A failed call is repeated at the next check.
            await ExpireAsync(stopping.IsCancellationRequested)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Only the first open message of an expired fetch counts as failed, because the client has not
    /// begun the others. At shutdown no acknowledgement can arrive, and nothing counts as failed.
    /// </summary>
    private async Task ExpireAsync(bool isStopping)
    {
        long[][] fetches;
        lock (_gate)
        {
            foreach (var lease in _leases.Values)
            {
                lease.IsExpired |=
                    isStopping || _time.GetElapsedTime(lease.RenewedAt) >= lease.Timeout;
            }

            fetches =
            [
                .. _leases.Where(each => each.Value.IsExpired)
                    .GroupBy(each => each.Value, each => each.Key)
                    .Select(tokens => tokens.Order().ToArray()),
            ];
        }

        foreach (var tokens in fetches)
        {
            await RejectAsync(
                isStopping ? [] : tokens[..1], "It was not acknowledged in time.",
                isPermanent: false);
            await ReleaseAsync(tokens);
        }
    }

    /// <summary>The timeout that all messages of one fetch share.</summary>
    private sealed class Lease(TimeSpan timeout)
    {
        public TimeSpan Timeout => timeout;

        public long RenewedAt { get; set; }

        public bool IsExpired { get; set; }
    }
}
