using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Decides who the client of one connection is, and revokes its access when the files no longer
/// grant it.
/// </summary>
internal sealed class Admission(AccessControl control, AddressRules rules, ClientLink link)
    : IDisposable
{
    /// <summary>A user name is copied into every pattern, for as long as the client stays.
    /// </summary>
    private const int UserNameLengthMax = 1024;

    private const string NotAccepted = "Its credentials were not accepted.";

    private static readonly MqttAccess Anonymous = new("");

    private readonly Lock _gate = new();

    // It has no timer and is never disposed, so a late cancellation is harmless.
    private readonly CancellationTokenSource _revoked = new();
    private CancellationTokenRegistration _callbackRevocation;
    private CertificatePath? _path;
    private (string User, PasswordHash Hash)? _password;
    private (string? User, string ClientId, AclFile File)? _aclSource;
    private volatile ClientAcl? _acl;
    private ClientAcl? _reviewedAcl;
    private Func<RightsInUse>? _findUse;
    private volatile string? _loss;

    /// <summary>What a reload has taken from the client, or null.</summary>
    public string? Loss => _loss;

    private bool CallbackChecksCredentials =>
        control.Options is { Authenticate: not null, IgnoresCredentials: false };

    private bool ChecksPasswords => rules.Passwords is not null
        || (CallbackChecksCredentials
            && rules.Options is { AllowsAnonymous: not true, CertificateNamesUser: false });

    /// <exception cref="MqttRefusalException">The client is refused.</exception>
    public async Task<MqttAccess> AdmitAsync(MqttCredentials client, CancellationToken stop)
    {
        CheckUser();
        CheckOrigin(hasPassword: ChecksPasswords && !client.Password.IsEmpty);
        var access = CheckCertificate() is { } user
            ? ApplyAcl(new(user), user, client)
            : await AuthenticateAsync(client, stop).ConfigureAwait(false);
        if (!rules.HasFiles)
        {
            return access;
        }

        // A reload can have happened since the client was checked.
        control.Watch(this);
        Review();
        MqttRefusalException.ThrowIf(_loss is not null, Reason.NotAuthorized, _loss ?? "");
        _callbackRevocation = access.Revoked.Register(_revoked.Cancel);
        return access with { Revoked = _revoked.Token };
    }

    /// <summary>From now on, the loss of a right that the client uses revokes its access.</summary>
    public void FollowUse(Func<RightsInUse> findUse)
    {
        lock (_gate)
        {
            _findUse = findUse;
        }

        Review();
    }

    /// <summary>Applies the present files. Any thread can call it.</summary>
    public void Review()
    {
        using var scope = _gate.EnterScope();
        UpdateAcl();
        _loss ??= FindCertificateLoss() ?? FindPasswordLoss() ?? FindAclLoss();
        if (_loss is not null)
        {
            // The connection closes on another thread, outside the lock.
            _ = _revoked.CancelAsync();
        }
    }

    public void Dispose()
    {
        control.Forget(this);
        _callbackRevocation.Dispose();
    }

    /// <summary>Where no option says who may connect, loopback is open to every user.</summary>
    private void CheckUser() => MqttRefusalException.ThrowIf(
        rules.Options is { AllowsAnonymous: null, NeedsCertificate: false }
            && !CallbackChecksCredentials && link.Certificate is null
            && link is { LocalEndPoint: IPEndPoint local, RemoteEndPoint: IPEndPoint remote }
            && !NodeUser.HasConnected(local, remote),
        Reason.NotAuthorized,
        "The listener checks no credentials, so it admits only the node's own user and root, and "
        + "only if they wait for CONNACK. To admit others, set mqtt.password-file, or "
        + "mqtt.allow-anonymous for everybody.");

    /// <summary>
    /// Any web page can open a WebSocket to loopback or to a private network, and the browser adds
    /// its client certificate. Only a password shows that the page itself may connect.
    /// </summary>
    private void CheckOrigin(bool hasPassword)
    {
        if (link.Origin is not { } origin || link.Address?.Query.CheckOrigin == false)
        {
            return;
        }

        var isAllowed = hasPassword
            || control.Options.AllowedOrigins.Contains(origin, StringComparer.OrdinalIgnoreCase)
            || (Uri.TryCreate(origin, UriKind.Absolute, out var page) && page.IsLoopback);
        MqttRefusalException.ThrowIf(
            !isAllowed, Reason.NotAuthorized,
            $"The origin '{MqttLog.Printable(origin)}' of its WebSocket is not in mqtt.origins. To "
            + "admit all origins, add check-origin=false to the query of the address.");
    }

    /// <summary>Returns the user name, if the certificate provides it.</summary>
    private string? CheckCertificate()
    {
        if (rules.Trust is not { } trust)
        {
            return null;
        }

        if (link.Presented is not { Own: { } own, Intermediates: var intermediates })
        {
            throw new MqttRefusalException(Reason.NotAuthorized, "It has sent no certificate.");
        }

        try
        {
            using var certificate = X509CertificateLoader.LoadCertificate(own);
            _path = trust.Current.Validate(certificate, intermediates, control.Time.GetUtcNow());
            return rules.Options.CertificateNamesUser ? ReadUser(certificate) : null;
        }
        catch (Exception e) when (e is CryptographicException or AsnContentException)
        {
            throw new MqttRefusalException(
                Reason.NotAuthorized, "Its certificate cannot be read.", e);
        }
    }

    private string ReadUser(X509Certificate2 certificate)
    {
        var user = rules.Options.Certificate == MqttClientCertificate.Name
            ? CertificateNames.CommonNameOf(certificate.SubjectName)
            : CertificateNames.SubjectOf(certificate.SubjectName);
        MqttRefusalException.ThrowIf(
            string.IsNullOrEmpty(user) || user.Any(char.IsControl),
            Reason.BadCredentials, "Its certificate has no usable name.");
        return user;
    }

    private async Task<MqttAccess> AuthenticateAsync(MqttCredentials client, CancellationToken stop)
    {
        var user = client.UserName is "" ? null : client.UserName;
        var passwords = rules.Passwords?.Current;
        if (passwords?.Find(user) is { } hash
            && control.Options.IsToken?.Invoke(client.Password) != true)
        {
            MqttRefusalException.ThrowIf(
                client.Password.IsEmpty, Reason.BadCredentials, "It has sent no password.");
            var isRight = await VerifyAsync(hash, client, stop).ConfigureAwait(false);
            MqttRefusalException.ThrowIf(
                !isRight, Reason.BadCredentials,
                $"Its password is wrong for the user '{MqttLog.Printable(user!)}'.");
            _password = (user!, hash);
            return ApplyAcl(new(user!), user, client);
        }

        var access = await AskCallbackAsync(client, stop).ConfigureAwait(false);
        if (access is { Name.Length: > 0 })
        {
            return access;
        }

        if (passwords is not null && user is not null)
        {
            await ImitateCheckAsync(passwords, client, stop).ConfigureAwait(false);
            throw new MqttRefusalException(
                Reason.BadCredentials, "Its user name is not in the password file.");
        }

        MqttRefusalException.ThrowIf(
            rules.Options.AllowsAnonymous == false && (access != null || client.Password.IsEmpty),
            Reason.BadCredentials, "It is anonymous, and mqtt.allow-anonymous is not set.");
        MqttRefusalException.ThrowIf(access is null, Reason.BadCredentials, NotAccepted);
        if (passwords is not null)
        {
            // As in Mosquitto, a password without a user name is ignored, so it proves nothing.
            CheckOrigin(hasPassword: false);
        }

        // The name stays empty, so that the client cannot take the session of a verified user.
        return ApplyAcl(access, user, client);
    }

    /// <summary>The time of the answer must not reveal which users exist.</summary>
    private async Task ImitateCheckAsync(
        PasswordFile passwords, MqttCredentials client, CancellationToken stop)
    {
        if (passwords.Decoy is { } decoy && !client.Password.IsEmpty)
        {
            await control.Hashes.RunAsync(client, () => decoy.Verify([0xFF]), stop)
                .ConfigureAwait(false);
        }
    }

    private async Task<bool> VerifyAsync(
        PasswordHash hash, MqttCredentials client, CancellationToken stop)
    {
        // Mosquitto ignores what follows a zero byte, and some devices send their C string's end.
        var password = client.Password.ToArray().TakeWhile(value => value != 0).ToArray();
        return hash.TryAcceptAtOnce(password) || await control.Hashes
            .RunAsync(client, () => hash.Verify(password), stop).ConfigureAwait(false);
    }

    private async Task<MqttAccess?> AskCallbackAsync(MqttCredentials client, CancellationToken stop)
    {
        try
        {
            var access = control.Options.Authenticate is { } check
                ? await check(client, stop).AsTask().WaitAsync(stop).ConfigureAwait(false)
                : Anonymous;
            return access is { Revoked.IsCancellationRequested: false } ? access : null;
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            throw new MqttRefusalException(Reason.ServerBusy, "Authenticate has failed.", e);
        }
    }

    private MqttAccess ApplyAcl(MqttAccess access, string? user, MqttCredentials client)
    {
        if (rules.Acl?.Current is not { } file)
        {
            return access;
        }

        MqttRefusalException.ThrowIf(
            user?.Length > UserNameLengthMax, Reason.BadCredentials,
            $"Its user name has more than {UserNameLengthMax} characters.");
        _aclSource = (user, client.ClientId, file);
        _reviewedAcl = _acl = file.RightsOf(user, client.ClientId);
        return access with { Acl = () => _acl };
    }

    private string? FindCertificateLoss() =>
        _path is null ? null : rules.Trust!.Current.FindLoss(_path);

    private string? FindPasswordLoss() => _password is not var (user, hash) ? null
        : rules.Passwords!.Current.Find(user) is not { } present
            ? "Its user was removed from the password file."
        : present.Text != hash.Text ? "Its password was changed."
        : null;

    private string? FindAclLoss()
    {
        if (_findUse is null || ReferenceEquals(_acl, _reviewedAcl))
        {
            return null;
        }

        var loss = _acl!.FindLossSince(_reviewedAcl!, _findUse());
        _reviewedAcl = _acl;
        return loss is null ? null : $"In the ACL file, it has lost {MqttLog.Printable(loss)}.";
    }

    private void UpdateAcl()
    {
        var file = rules.Acl?.Current;
        if (_aclSource is not var (user, clientId, applied) || file == applied)
        {
            return;
        }

        _aclSource = (user, clientId, file!);
        _acl = file!.RightsOf(user, clientId);
    }
}
