using System.Text;
using Gossip.Host.Contracts;
using Gossip.Mqtt.Access;

namespace Gossip.Host.Import;

/// <summary>Finds out whom a Mosquitto listener admits, and with which rights.</summary>
internal sealed class AccessMapping(
    MosquittoConfiguration source, MosquittoSection listener, IMachine machine, ImportNotes notes)
{
    private readonly MosquittoSection _security = source.SecurityOf(listener);

    public bool HasTls => (listener["certfile"] ?? listener["keyfile"]) is not null;

    private bool RequiresCertificate => HasTls && listener.IsOn("require_certificate");

    /// <summary>The setting that takes the user from the certificate.</summary>
    private MosquittoLine? Identity => !HasTls ? null
        : listener.IsOn("use_identity_as_username") ? listener["use_identity_as_username"]
        : listener.IsOn("use_subject_as_username") ? listener["use_subject_as_username"]
        : null;

    private MosquittoLine? Anonymous =>
        listener["listener_allow_anonymous"] ?? _security["allow_anonymous"];

    private MosquittoLine? UserAsId =>
        listener.IsOn("use_username_as_clientid") ? listener["use_username_as_clientid"] : null;

    /// <summary>By default, only the case in which versions 1.6 and 2 both admit them.</summary>
    private bool AdmitsAnonymous => UserAsId is null && Identity is null
        && (Anonymous?.ToSwitch()
            ?? (source.IsLocalOnly
                && (_security["password_file"] ?? _security["psk_file"]) is null));

    private MosquittoLine? Authority => listener["cafile"] ?? listener["capath"];

    /// <summary>Returns the reasons why the node cannot admit just the same clients.</summary>
    public IEnumerable<(MosquittoLine? Line, string Reason)> FindObstacles()
    {
        if (HasTls && (listener["certfile"] is null || listener["keyfile"] is null))
        {
            yield return (listener["certfile"] ?? listener["keyfile"],
                "TLS needs both certfile and keyfile.");
        }

        if (Identity is not null && !RequiresCertificate)
        {
            yield return (Identity, "Without require_certificate, Mosquitto admits nobody.");
        }

        if (RequiresCertificate && FindAuthorityObstacle() is { } obstacle)
        {
            yield return obstacle;
        }

        if (UserAsId is not null && _security["acl_file"] is { } acl
            && machine.ReadText(PathOf(acl)!)?.Contains("%c", StringComparison.Ordinal) != false)
        {
            yield return (UserAsId,
                "Clients of the node choose their own ids, so the ACL file must be readable and "
                + "use %u instead of %c.");
        }
    }

    /// <summary>Returns null if the node would have no way to admit a client.</summary>
    public ImportedAccess? Map()
    {
        if (!AdmitsAnonymous && Identity is null && _security["password_file"] is null)
        {
            return null;
        }

        RemarkOnUsers();
        RemarkOnCertificates();
        var access = new ImportedAccess(
            AdmitsAnonymous, Checked(_security["password_file"]), Checked(_security["acl_file"]));
        return !RequiresCertificate ? access : access with
        {
            ClientCertificate = Identity?.Name switch
            {
                null => "required",
                "use_identity_as_username" => "name",
                _ => "subject",
            },
            ClientAuthority = Checked(Authority),
            ClientRevocations = Checked(listener["crlfile"], PathOf(Authority)),
        };
    }

    /// <summary>Says why <see cref="Map"/> returned null.</summary>
    public (MosquittoLine? Line, string Reason) ExplainNobody() => (
        UserAsId ?? Anonymous ?? listener.Start,
        (UserAsId ?? Anonymous) is null
            ? "Without password_file and allow_anonymous, Mosquitto 2 admits nobody, and 1.6 "
                + "admits everybody. Set one of the two."
            : "The node cannot identify any client without password_file.");

    /// <summary>OpenSSL finds an authority in a directory only under the name of its hash.
    /// </summary>
    private (MosquittoLine?, string)? FindAuthorityObstacle()
    {
        if (listener["cafile"] is not null)
        {
            return null;
        }

        if (listener["capath"] is not { } line)
        {
            return (listener["require_certificate"], "It needs cafile or capath.");
        }

        if (machine.ListFiles(PathOf(line)!) is not { } files)
        {
            return (line, "The directory cannot be read.");
        }

        return files.Any(ClientTrust.HasHashedName)
            ? null
            : (line, "Mosquitto trusts no authority in the directory, because openssl rehash has "
                + "linked none. The node would trust all of them.");
    }

    private void RemarkOnUsers()
    {
        if (UserAsId is { } line)
        {
            notes.ReportLoss(line,
                "Clients keep their own ids, which are separate for each user. A client that "
                + "changes its id therefore starts a new session, and misses the messages of its "
                + "old one. Give each client a fixed id. Anonymous clients are refused.");
        }

        if (AdmitsAnonymous && _security["password_file"] is null
            && _security["acl_file"] is { } acl && PathOf(acl) is { } path && HasUsers(path))
        {
            notes.Add(acl, new(ImportNoteKind.UnusableFile, AccessFiles.DescribeUnverifiedUsers(
                path, $"port {AddressMapping.PortOf(listener)}")));
        }
    }

    private bool HasUsers(string acl) => machine.ReadText(acl) is { } text
        && FileInspection.OrNull(() => AclFile.Parse(new(acl, Encoding.UTF8.GetBytes(text))))
            is { HasUsers: true };

    private void RemarkOnCertificates()
    {
        if (!RequiresCertificate)
        {
            foreach (var line in listener.Lines)
            {
                DropIfUnused(line);
            }

            return;
        }

        if (listener.IsOn("disable_client_cert_date_checks"))
        {
            notes.ReportLoss(
                listener["disable_client_cert_date_checks"]!,
                "The node refuses clients whose certificates have expired.");
        }

        if (listener["cafile"] is not null && listener["capath"] is { } more
            && machine.ListFiles(PathOf(more)!)?.Any(ClientTrust.HasHashedName) != false)
        {
            notes.ReportLoss(
                more, "The node trusts only cafile. Append these authorities to that file.");
        }
    }

    private void DropIfUnused(MosquittoLine line)
    {
        if (line.Name is "crlfile"
            || (line.Name is "cafile" or "capath" or "tls_version" or "ciphers" && !HasTls)
            || (line.Name is "require_certificate" or "use_identity_as_username"
                or "use_subject_as_username" or "disable_client_cert_date_checks"
                && line.ToSwitch()))
        {
            notes.Drop(line, HasTls
                ? "It has no effect without require_certificate."
                : "It has no effect without certfile and keyfile.");
        }
    }

    private string? PathOf(MosquittoLine? line) => line?.ToPath(machine.Paths);

    private string? Checked(MosquittoLine? line, string? partner = null) =>
        ImportedFile.PathOf(line, machine, notes, partner);
}
