namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Limits the work and the depth of one resolution. A file of ten lines can ask for a text of a
/// gigabyte, or for a stack that ends the process.
/// </summary>
internal sealed class ResolutionLimits
{
    private int _depth;
    private int _work;

    public void Enter(SourceLocation location)
    {
        if (++_depth > HoconLimits.StepsDeepMax)
        {
            throw new HoconLimitException(location,
                $"More than {HoconLimits.StepsDeepMax} substitutions refer to each other in a "
                + "chain. Write the value directly.");
        }

        Spend(1, location);
    }

    public void Leave() => _depth--;

    public void Spend(int work, SourceLocation location)
    {
        _work += work;
        if (_work > HoconLimits.WorkMax)
        {
            throw new HoconLimitException(location,
                $"The substitutions expand to more than {HoconLimits.WorkMax} characters and "
                + "elements. Use fewer substitutions.");
        }
    }
}

/// <summary>Aborts a resolution that has reached a limit.</summary>
internal sealed class HoconLimitException(
    SourceLocation location, string message) : Exception(message)
{
    public HoconException Error { get; } = new(location, message);
}
