using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Packages;
using Gossip.Actors.Storage;
using Gossip.Host.Server;
using Gossip.Mqtt.Access;

namespace Gossip.Host.Import;

/// <summary>The machine on which the command runs.</summary>
internal sealed class LocalMachine : IMachine
{
    private const int KeyBytesMax = 256 * 1024;

    public string WorkingDirectory { get; init; } = Environment.CurrentDirectory;

    /// <summary>A container can have sockets for IPv6, but no address to bind them to.</summary>
    public bool HasIPv6 => Socket.OSSupportsIPv6 && NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
        .Any(unicast => unicast.Address.Equals(IPAddress.IPv6Loopback));

    public IReadOnlyList<IPAddress> Resolve(string host)
    {
        try
        {
            var addresses = Dns.GetHostAddresses(host);

            // For the machine's own name, .NET adds the addresses of all interfaces, although the
            // name often stands for loopback only.
            return host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase)
                ? [.. addresses.Take(1)]
                : addresses;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    public string? ReadText(string path) => OrNull(() => File.ReadAllText(path));

    public IReadOnlyList<string>? ListFiles(string directory) =>
        OrNull(() => Directory.GetFiles(directory));

    public string? FindProblem(string setting, string path, string? partner)
    {
        try
        {
            Load(setting, path, partner);
            return null;
        }
        catch (Exception e) when (
            setting is "keyfile" && e is FileExposedException or UnauthorizedAccessException)
        {
            // Other permissions could keep Mosquitto from starting again.
            return "The node needs a key that only its own user can read. Leave this file as it is "
                + "for Mosquitto, and set mqtt.certificate-key to a private copy. To make one, "
                + "run: " + ShellCommand.Format("install -m 600", [path, "mqtt.key"]);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return "The node needs a server certificate and its unencrypted key, both in PEM "
                + $"format. {e.Message}";
        }
        catch (Exception e) when (
            e is IOException or UnauthorizedAccessException or AccessFileException)
        {
            return e.Message;
        }
    }

    private static ClientTrust LoadTrust(string path, FileContent? revocations) =>
        ClientTrust.Parse(path, ClientTrust.ListAuthorityFiles(path).Select(Read), revocations);

    private static FileContent Read(string path) => new(path, File.ReadAllBytes(path));

    private static T? OrNull<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Reads a file as a node does.</summary>
    private void Load(string setting, string path, string? partner) => _ = setting switch
    {
        "keyfile" => PrivateFile.Read(path, KeyBytesMax),
        "certfile" => LoadCertificates(path, partner!),
        "password_file" => PasswordFile.Parse(Read(path)),
        "acl_file" => AclFile.Parse(Read(path)),
        "cafile" or "capath" => LoadTrust(path, null),
        "crlfile" => LoadTrust(partner!, Read(path)),
        _ => (object)Read(path),
    };

    /// <summary>A key that cannot be read is reported for its own line.</summary>
    private X509Certificate2Collection LoadCertificates(string path, string keyPath)
    {
        var text = File.ReadAllText(path);
        using var own = ReadText(keyPath) is { } key
            ? X509Certificate2.CreateFromPem(text, key)
            : X509Certificate2.CreateFromPem(text);
        X509Certificate2Collection all = [];
        all.ImportFromPem(text);
        return ApiCertificate.IsForServers(own)
            ? all
            : throw new CryptographicException("This certificate is not meant for servers.");
    }
}
