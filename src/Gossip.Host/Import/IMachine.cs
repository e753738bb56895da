using System.Net;

namespace Gossip.Host.Import;

/// <summary>What the import needs to know about the machine on which Mosquitto runs.</summary>
internal interface IMachine
{
    string WorkingDirectory { get; }

    bool HasIPv6 { get; }

    /// <summary>Returns no address for an unknown name.</summary>
    IReadOnlyList<IPAddress> Resolve(string host);

    /// <summary>Returns null if the file cannot be read.</summary>
    string? ReadText(string path);

    /// <summary>Returns the paths of a directory's files, or null if it cannot be read.</summary>
    IReadOnlyList<string>? ListFiles(string directory);

    /// <summary>Says why a node could not use a file, or returns null if it could.</summary>
    /// <param name="setting">The name of Mosquitto's setting for the file.</param>
    /// <param name="path">The path of the file.</param>
    /// <param name="partner">The key of a certfile, or the authorities of a crlfile.</param>
    string? FindProblem(string setting, string path, string? partner);
}
