using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;

namespace Gossip.Host.Node;

/// <summary>
/// Lets a node with a shared database start on a read-only file system. It keeps only a lock and
/// the address of its API in the data directory, so it can do without the default one.
/// </summary>
internal static class SeatDirectory
{
    /// <summary>Returns the options, without a default directory that cannot be written.</summary>
    public static GossipOptions DropIfUnusable(ConfigurationResult configuration)
    {
        var options = configuration.Settings.Options;
        var isOptional = options.HasSeat
            && NodeRole.IsLayer(configuration.Origins["gossip.data-directory"].Source.Name);
        return isOptional && options.DataDirectory is { } directory && IsUnusable(directory)
            ? options with { DataDirectory = null }
            : options;
    }

    private static bool IsUnusable(string directory)
    {
        // The start must still refuse a directory with a store, whose messages it would not read.
        if (DataDirectory.FindStoreIn(directory) is not null || IsClosed(directory))
        {
            return false;
        }

        try
        {
            DataDirectory.Lock(directory).Dispose();
            return false;
        }
        catch (GossipException e)
        {
            return e.Code == GossipErrorCodes.DirectoryUnusable;
        }
    }

    /// <summary>A directory of another user would hide its store.</summary>
    private static bool IsClosed(string directory)
    {
        try
        {
            _ = Directory.GetFiles(directory);
            return false;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException)
        {
            return e is UnauthorizedAccessException && Directory.Exists(directory);
        }
    }
}
