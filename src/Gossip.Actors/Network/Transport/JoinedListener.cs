using System.Collections.Immutable;

namespace Gossip.Actors.Network.Transport;

/// <summary>Accepts from two listeners, for one caller at a time. It does not own them.</summary>
internal sealed class JoinedListener(IListener first, IListener second) : IListener
{
    private Task<IConnection>? _fromFirst;
    private Task<IConnection>? _fromSecond;

    public string Address => first.Address;

    public ImmutableArray<LimitStatus> Limits => first.Limits;

    public async Task<IConnection> AcceptAsync(CancellationToken stop)
    {
        _fromFirst ??= first.AcceptAsync(stop);
        _fromSecond ??= second.AcceptAsync(stop);
        var done = await Task.WhenAny(_fromFirst, _fromSecond).ConfigureAwait(false);
        if (done == _fromFirst)
        {
            _fromFirst = null;
        }
        else
        {
            _fromSecond = null;
        }

        return await done.ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
