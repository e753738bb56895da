using Gossip.Host.Configuration.Hocon;

namespace Gossip.Host.Configuration;

/// <summary>Checks Akka.NET's log levels, whose names differ from those of the node.</summary>
internal static class AkkaLogLevels
{
    private static readonly string[] Keys = ["loglevel", "stdout-loglevel"];
    private static readonly string[] Levels = ["DEBUG", "INFO", "WARNING", "ERROR", "OFF"];

    public static void Check(HoconValue.Field? akka, Action<HoconException> fail)
    {
        foreach (var key in Keys)
        {
            if ((akka?.Value as HoconValue.Object)?.Fields.GetValueOrDefault(key)
                    is { Value: HoconValue.Scalar level } field
                && !Levels.Contains(level.Text, StringComparer.OrdinalIgnoreCase))
            {
                fail(new(
                    field.Location, $"akka.{key} must be one of {string.Join(", ", Levels)}."));
            }
        }
    }
}
