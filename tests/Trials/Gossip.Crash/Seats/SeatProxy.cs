using System.Net;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>The address that an instance advertises. It applies the faults of the links.</summary>
internal sealed class SeatProxy : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly TcpRelay _relay;
    private readonly Func<IEnumerable<SeatLinks.Condition>> _conditions;

    public SeatProxy(string target, Func<IEnumerable<SeatLinks.Condition>> conditions)
    {
        _conditions = conditions;
        _relay = new(() => new(IPEndPoint.Parse(target), PassAsync));
    }

    public string Address => $"{_relay.Address}";

    public void Dispose() => _relay.Dispose();

    /// <summary>A silenced connection continues afterwards, as with retransmissions.</summary>
    private async Task<bool> PassAsync(ReadOnlyMemory<byte> bytes, CancellationToken end)
    {
        if (bytes.IsEmpty)
        {
            return true;
        }

        var delay = _conditions().Select(condition => condition.Delay).DefaultIfEmpty().Max();
        await Task.Delay(delay, TimeProvider.System, end);
        while (_conditions().FirstOrDefault(condition => condition.IsBlocked) is { } block)
        {
            if (block.Resets)
            {
                return false;
            }

            await Task.Delay(PollInterval, TimeProvider.System, end);
        }

        return true;
    }
}
