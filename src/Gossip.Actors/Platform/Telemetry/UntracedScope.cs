using System.Diagnostics;

namespace Gossip.Actors.Platform.Telemetry;

/// <summary>
/// Gives work outside any trace a parent that is not recorded. A database driver would otherwise
/// begin a trace for each statement of the node's upkeep. Samplers follow the parent by default.
/// </summary>
internal readonly struct UntracedScope(bool isEntered) : IDisposable
{
    private static Activity? _parent;

    public static UntracedScope Enter()
    {
        if (Activity.Current is not null)
        {
            return default;
        }

#pragma warning disable CA2000 // It is never stopped, because a stopped one cannot be a parent.
        Activity.Current = _parent ??= new Activity("gossip").Start();
#pragma warning restore CA2000
        return new(isEntered: true);
    }

    public void Dispose()
    {
        if (isEntered)
        {
            Activity.Current = null;
        }
    }
}
