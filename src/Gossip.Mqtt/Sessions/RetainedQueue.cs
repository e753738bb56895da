using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>The retained messages that a session's new subscriptions have not been sent.</summary>
internal sealed class RetainedQueue
{
    /// <summary>A subscription to many retained messages holds at most two pages.</summary>
    public const int PageSize = 256;

    private readonly LinkedList<RetainedScan> _scans = [];
    private readonly Dictionary<string, LinkedListNode<RetainedScan>> _scansByFilter = [];

    /// <summary>Continues the scans that a record has stored with its subscriptions.</summary>
    public RetainedQueue(IEnumerable<ClientSubscription> subscriptions)
    {
        foreach (var subscription in subscriptions.Where(s => s.RetainedAfter is not null))
        {
            Begin(new(subscription, subscription.RetainedAfter!));
        }
    }

    /// <summary>The messages that have been read.</summary>
    public Queue<Outbound> Ready { get; } = new();

    /// <summary>The scan whose turn it is, or null if nothing is left.</summary>
    public RetainedScan? Current => Ready.TryPeek(out var next) ? next.Scan : _scans.First?.Value;

    /// <summary>The scan to read now, or null.</summary>
    public RetainedScan? ToRead => Ready.Count < PageSize ? _scans.First?.Value : null;

    public void Begin(RetainedScan scan)
    {
        Cancel(scan.Subscription.Filter);
        _scansByFilter[scan.Subscription.Filter] = _scans.AddLast(scan);
    }

    public void Cancel(string filter)
    {
        if (_scansByFilter.Remove(filter, out var node))
        {
            _scans.Remove(node);
        }
    }

    /// <summary>Adds a page of a scan, which continues after a name unless that is null.</summary>
    public void Add(RetainedScan scan, IEnumerable<Publication> page, string? last)
    {
        var subscription = scan.Subscription;
        if (!_scansByFilter.TryGetValue(subscription.Filter, out var node)
            || !ReferenceEquals(node.Value, scan))
        {
            return;
        }

        var rest = scan;
        foreach (var message in page)
        {
            var fields = SubscriptionList.Apply(subscription, message) with { Retain = true };
            Ready.Enqueue(new(message, fields) { Scan = rest });
            rest = scan with { After = message.Name };
        }

        if (last is null)
        {
            Cancel(subscription.Filter);
        }
        else
        {
            node.Value = scan with { After = last };
        }
    }

    /// <summary>Returns, for each unfinished filter, the name after which it continues.</summary>
    /// <param name="unacknowledged">Sent messages that count as not sent.</param>
    public Dictionary<string, string> FindRests(IEnumerable<Outbound> unacknowledged) =>
        unacknowledged.Concat(Ready).Select(message => message.Scan).OfType<RetainedScan>()
            .Concat(_scans)
            .GroupBy(scan => scan.Subscription.Filter, scan => scan.After)
            .ToDictionary(names => names.Key, names => names.Min(StringComparer.Ordinal)!);
}
