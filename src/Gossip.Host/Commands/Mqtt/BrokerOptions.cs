using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Actors.Storage;
using Gossip.Host.Client;
using Gossip.Host.Output;
using Gossip.Mqtt.Hosting;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// The arguments that select another MQTT broker. The password has no flag, because other users of
/// the machine can read command lines.
/// </summary>
internal sealed class BrokerOptions
{
    /// <summary>The longest password that MQTT can send.</summary>
    private const int PasswordBytesMax = ushort.MaxValue;

    private readonly Argument<string> _address = Argument(
        "BROKER", "The broker, as mqtt://HOST:PORT or mqtts://HOST:PORT.")
        .Check(text => BrokerEndpoint.ParseAddress(text) is null
            ? "The broker must be mqtt://HOST:PORT or mqtts://HOST:PORT, without credentials."
            : null);

    private readonly Option<string?> _user =
        Option<string?>("--user", "NAME", "A user of the broker who may read all names.");

    private readonly Option<string?> _password = Option<string?>("--password-file", "FILE",
        "A file with that user's password, readable only by you (0600).");

    private readonly Option<string?> _authority = Option<string?>("--authority", "FILE",
        "A PEM file with the issuer of the broker's certificate. Default: the system's.");

    private readonly Option<string?> _certificate =
        Option<string?>("--certificate", "FILE", "A PEM file with a client certificate.");

    private readonly Option<string?> _key =
        Option<string?>("--certificate-key", "FILE", "A PEM file with that certificate's key.");

    public void AddTo(Command command)
    {
        command.Arguments.Add(_address);
        foreach (var option in new[] { _user, _password, _authority, _certificate, _key })
        {
            command.Options.Add(option);
        }
    }

    /// <exception cref="CommandException">Options conflict, or a file is unusable.</exception>
    public BrokerEndpoint Of(ParseResult result)
    {
        var address = BrokerEndpoint.ParseAddress(result.GetValue(_address)!)!;
        var (user, password) = (result.GetValue(_user), result.GetValue(_password));
        var (certificate, key) = (result.GetValue(_certificate), result.GetValue(_key));
        var authority = result.GetValue(_authority);
        Require(password is null || user is not null, "--password-file requires --user.");
        Require(
            (certificate is null) == (key is null),
            "--certificate and --certificate-key must be given together.");
        Require(
            address.Scheme == "mqtts" || (authority ?? certificate) is null,
            "--authority and --certificate require an address with mqtts://.");
        return new(address)
        {
            User = user,
            Password = Read(_password, password, ReadPassword),
            Authorities = Read(_authority, authority, ReadAuthorities),
            Certificate = Read(
                _certificate, certificate, path => ListenerSection.LoadWithKey(path, key!)),
        };
    }

    private static void Require(bool isMet, string rule)
    {
        if (!isMet)
        {
            throw CommandException.Usage(rule);
        }
    }

    private static T? Read<T>(Option option, string? path, Func<string, T> read)
        where T : class
    {
        try
        {
            return path is null ? null : read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or CryptographicException or ArgumentException)
        {
            throw CommandException.Usage($"{option.Name} {path} cannot be used: {e.Message}");
        }
    }

    private static byte[] ReadPassword(string path) => Encoding.UTF8.GetBytes(
        SavedText.Decode(PrivateFile.ReadBytes(path, PasswordBytesMax)).TrimEnd('\r', '\n'));

    private static X509Certificate2Collection ReadAuthorities(string path)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(path);
        return authorities.Count > 0
            ? authorities
            : throw new CryptographicException("The file contains no certificate in PEM format.");
    }
}
