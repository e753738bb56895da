using Gossip.Actors;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Transport;

namespace Gossip.Mqtt.Access;

/// <summary>The files of all addresses. One that several addresses use is read once.</summary>
internal sealed class AccessFiles
{
    private readonly Dictionary<(Type, string, string?), WatchedFiles> _files = [];
    private readonly Dictionary<ListenAddress, AddressRules> _addresses = [];

    /// <exception cref="GossipException">options-invalid: a file is unusable.</exception>
    public AccessFiles(MqttOptions options)
    {
        try
        {
            foreach (var address in options.Listen.Select(text => ListenAddress.TryParse(text)!))
            {
                _addresses[address] = Open(AddressAccess.Of(address, options), options);
            }
        }
        catch (AccessFileException e)
        {
            throw new GossipException(
                GossipErrorCodes.OptionsInvalid,
                $"The MQTT listener cannot use a file. {e.Message}", e);
        }
    }

    public IEnumerable<WatchedFiles> All => _files.Values;

    public IReadOnlyDictionary<ListenAddress, AddressRules> Addresses => _addresses;

    /// <summary>Reads an ACL file for the addresses that use it.</summary>
    /// <exception cref="AccessFileException">It is invalid, or one of them cannot use it.
    /// </exception>
    public static AclFile ParseAcl(FileContent content, MqttOptions options)
    {
        var file = AclFile.Parse(content);

        // An empty password-file in a query says that the address is meant to have no passwords.
        var open = options.Listen.Select(ListenAddress.TryParse).FirstOrDefault(address =>
            address is { Query.PasswordFile: not "" }
            && AddressAccess.Of(address, options) is { TrustsUserNames: true } access
            && access.AclFile == content.Path);
        return open is null || !file.HasUsers ? file : throw new AccessFileException(
            DescribeUnverifiedUsers(content.Path, open.Location));
    }

    public static string DescribeUnverifiedUsers(string acl, string address) =>
        $"{acl} gives rights to users, but nothing verifies user names at {address}, so any client "
        + "could claim them. Set mqtt.password-file. To trust the names that clients send, add "
        + "password-file= without a value to the query of the address.";

    /// <summary>Describes the lines that probably do not mean what their author wanted.</summary>
    public static IReadOnlyList<string> WarningsOf(WatchedFiles files) => files switch
    {
        WatchedFiles<PasswordFile> passwords => passwords.Current.Warnings,
        WatchedFiles<AclFile> acl => acl.Current.Warnings,
        _ => [],
    };

    /// <summary>Describes the files that are not in use, and the lists that have expired.</summary>
    public IEnumerable<NodeProblem> FindProblems(DateTimeOffset now) =>
    [
        .. from file in All
           let error = file.Error
           where error is not null
           select new NodeProblem(
               MqttProblemCodes.AccessFile,
               $"The MQTT listener uses the previous version of a file. {error}",
               "Correct the file. The listener then reloads it.")
           {
               Subject = file.Name,
           },
        .. from trust in All.OfType<WatchedFiles<ClientTrust>>()
           from list in trust.Current.FindOutdatedLists(now)
           select new NodeProblem(
               MqttProblemCodes.AccessFile, list.Problem,
               "Write a new full list to the file in mqtt.client-revocations.")
           {
               Subject = list.Issuer,
           },
    ];

    private AddressRules Open(AddressAccess access, MqttOptions options) => new(access)
    {
        Passwords = access is { PasswordFile: { } passwords, CertificateNamesUser: false }
            ? Watch<PasswordFile>(
                passwords, null, () => [passwords],
                (files, previous) => PasswordFile.Parse(files[0], previous))
            : null,
        Acl = access.AclFile is { } acl
            ? Watch<AclFile>(acl, null, () => [acl], (files, _) => ParseAcl(files[0], options))
            : null,
        Trust = access is { NeedsCertificate: true, Authority: { } authority }
            ? WatchTrust(authority, access.Revocations)
            : null,
    };

    private WatchedFiles<ClientTrust> WatchTrust(string authority, string? revocations) =>
        revocations is null
            ? Watch<ClientTrust>(
                authority, null, () => ClientTrust.ListAuthorityFiles(authority),
                (files, _) => ClientTrust.Parse(authority, files, null))
            : Watch<ClientTrust>(
                authority, revocations,
                () => [revocations, .. ClientTrust.ListAuthorityFiles(authority)],
                (files, _) => ClientTrust.Parse(authority, files.Skip(1), files[0]));

    private WatchedFiles<T> Watch<T>(
        string path, string? second, Func<IEnumerable<string>> list,
        Func<IReadOnlyList<FileContent>, T?, T> parse)
        where T : class
    {
        var key = (typeof(T), path, second);
        if (!_files.TryGetValue(key, out var files))
        {
            var name = second is null ? path : $"{path} or {second}";
            files = new WatchedFiles<T>(new(name, list), parse);
            _files.Add(key, files);
        }

        return (WatchedFiles<T>)files;
    }
}
