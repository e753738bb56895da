using System.Net;

namespace Gossip.Host.Import;

/// <summary>What the import needs to know about the machine on which Mosquitto runs.</summary>
internal interface IMachine
{
    MosquittoPaths Paths { get; }

    bool HasIPv6 { get; }

    /// <summary>Returns no address for an unknown name.</summary>
    IReadOnlyList<IPAddress> Resolve(string host);

    /// <summary>Returns null if the file cannot be read.</summary>
    string? ReadText(string path);

    /// <summary>Returns the paths of a directory's files, or null if it cannot be read.</summary>
    IReadOnlyList<string>? ListFiles(string directory);

    /// <summary>Reads a file as a node does, and returns what the user must know.</summary>
    /// <param name="setting">The name of Mosquitto's setting for the file.</param>
    /// <param name="path">The path of the file.</param>
    /// <param name="partner">The key of a certfile, or the authorities of a crlfile.</param>
    IReadOnlyList<FileFinding> Inspect(string setting, string path, string? partner);

    /// <summary>Whether the authorities have an intermediate certificate that a certfile lacks.
    /// </summary>
    /// <returns>Null if that is unknown, because the authorities cannot be read.</returns>
    bool? CompletesChain(string authorities, string certificate);

    /// <summary>Returns the IANA names of the suites of TLS 1.2 in a cipher list of OpenSSL.
    /// </summary>
    /// <returns>Null if the program openssl is missing, or refuses the list.</returns>
    IReadOnlyList<string>? ListCipherSuites(string list);
}
