using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Access;

/// <summary>The options of one address, and the files that they name.</summary>
internal sealed record AddressRules(AddressAccess Options)
{
    public WatchedFiles<PasswordFile>? Passwords { get; init; }

    public WatchedFiles<AclFile>? Acl { get; init; }

    public WatchedFiles<ClientTrust>? Trust { get; init; }

    public bool HasFiles => Passwords is not null || Acl is not null || Trust is not null;

    /// <summary>Whether the client of a session can connect here without a token.</summary>
    public bool CanAdmit(ClientKey client) => client.Name is ""
        ? Options.AllowsAnonymous != false && !Options.CertificateNamesUser
        : Options.CertificateNamesUser || Passwords?.Current.Find(client.Name) is not null;

    /// <summary>Whether the client of a session could read a name if it connected here.</summary>
    public bool CouldRead(ClientKey client, string name)
    {
        // A session does not have the unverified user name, which can be that of any user.
        if (Acl?.Current is not { } file || (Options.TrustsUserNames && file.HasUsers))
        {
            return CouldAnyoneRead(name);
        }

        var user = client.Name is "" ? null : client.Name;
        return file.RightsOf(user, client.Id).Subscribe.Allows(name);
    }

    public bool CouldAnyoneRead(string name) => Acl?.Current.CouldAnyoneRead(name) != false;
}
