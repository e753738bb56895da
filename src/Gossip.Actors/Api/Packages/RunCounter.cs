using System.Globalization;

namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Numbers the runs of a package on a node, so that peers can tell that they have missed one.
/// </summary>
internal static class RunCounter
{
    /// <summary>Returns the number of a new run from 1, or 0 if none is kept.</summary>
    /// <param name="node">The node in whose data directory the last number is kept.</param>
    /// <param name="file">The name of the file with that number.</param>
    public static long Next(GossipNode node, string file)
    {
        if (node.Seats is { } seats)
        {
            return seats.View.Own.Runs;
        }

        if (node.Options.DataDirectory is not { } directory)
        {
            return 0;
        }

        var path = Path.Combine(directory, file);
        var run = 1L;
        try
        {
            var text = File.Exists(path) ? File.ReadAllText(path) : "";
            run += uint.TryParse(text, CultureInfo.InvariantCulture, out var last) ? last : 0;
            PrivateFile.Write(path, run.ToString(CultureInfo.InvariantCulture), replaces: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The node reports a disk that fails, and a package must work without one.
        }

        return run;
    }
}
