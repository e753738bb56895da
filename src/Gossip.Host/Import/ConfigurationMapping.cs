using System.Diagnostics;
using Gossip.Host.Output;
using Gossip.Host.Server;
using Gossip.Mqtt.Transport;

namespace Gossip.Host.Import;

/// <summary>Turns Mosquitto's configuration into the settings of a node.</summary>
internal sealed class ConfigurationMapping
{
    /// <summary>The settings that an address can override. Null stands for the default.</summary>
    private static readonly AccessKey[] AccessKeys =
    [
        new("allow-anonymous", access => access.AllowAnonymous ? true : null),
        new("password-file", access => access.PasswordFile),
        new("acl-file", access => access.AclFile),
        new("client-certificate", access => access.ClientCertificate),
        new("client-authority", access => access.ClientAuthority),
        new("client-revocations", access => access.ClientRevocations),
    ];

    private readonly MosquittoConfiguration _source;
    private readonly IMachine _machine;
    private readonly ImportNotes _notes;
    private readonly List<ImportedListener> _listeners;

    private ConfigurationMapping(MosquittoConfiguration source, IMachine machine)
    {
        _source = source;
        _machine = machine;
        _notes = new(source);
        _listeners = new ListenerMapping(source, machine, _notes).Map();
    }

    private bool RestrictsAccess =>
        _listeners.Count == 0 || _listeners.Exists(listener => !listener.Access.IsOpen);

    /// <summary>
    /// An address without a query, such as that of --mqtt, gets only the global settings. They must
    /// not admit a client without the file or the certificate that restricts it at a listener.
    /// </summary>
    private bool CanShareAccess => _listeners
        .Select(listener => listener.Access with { AllowAnonymous = false })
        .Distinct().ToArray() is [{ ClientCertificate: null }];

    /// <exception cref="CommandException">usage: a value is invalid.</exception>
    public static ImportedConfiguration Map(MosquittoConfiguration source, IMachine machine) =>
        new ConfigurationMapping(source, machine).Map();

    private ImportedConfiguration Map()
    {
        var limits = new LimitMapping(_source.Broker, _notes);
        ImportedSetting[] settings =
        [
            new("members-only", true,
                "Only nodes with this secret can replicate the messages. The first node creates "
                + "the file; copy it to the others."),
            new("member-secret-file", "./gossip-data/members.secret"),
            .. MapTokens(),
            new("mqtt.listen", _listeners.Select(AddressOf).ToArray()),
            .. from key in AccessKeys
               let value = CommonValueOf(key)
               where value is not null
               select new ImportedSetting($"mqtt.{key.Name}", value),
            .. MapTls(),
            new("mqtt.log-connections", _source.Broker["connection_messages"]?.ToSwitch() ?? true),
            .. limits.Map(_listeners.Select(listener => listener.Source).Distinct()),
        ];
        NoteDroppedSettings();
        NoteDefaults();
        NoteOrigins();
        return new(_source.File, settings, _notes.ToArray(), RestrictsAccess);
    }

    private IEnumerable<ImportedSetting> MapTokens()
    {
        if (RestrictsAccess)
        {
            yield return new("http.tokens", TokenFile.DefaultPath,
                "Without tokens, every user of this machine could read and publish all messages "
                + "through the HTTP API. To create the file, run gossip token create.");
        }
    }

    /// <summary>Returns null unless the key can be set for all addresses.</summary>
    private object? CommonValueOf(AccessKey key) => CanShareAccess
        && _listeners.Select(listener => key.ValueIn(listener.Access)).Distinct().ToArray()
            is [var value] ? value : null;

    private string AddressOf(ImportedListener listener)
    {
        var query = string.Join('&',
            from key in AccessKeys
            let value = key.ValueIn(listener.Access)
            where value is not null && CommonValueOf(key) is null
            select $"{key.Name}={Uri.EscapeDataString(value as string ?? "true")}");
        var overrides = query is "" ? AddressQuery.Empty
            : AddressQuery.TryParse(query) ?? throw new UnreachableException();
        return $"{listener.Scheme}://{listener.EndPoint}{overrides}";
    }

    private IEnumerable<ImportedSetting> MapTls()
    {
        if (_listeners.Exists(listener => listener is { HasTls: false, IsLoopback: false }))
        {
            yield return new("mqtt.allow-plaintext", true,
                "As with Mosquitto, passwords and messages travel unencrypted without TLS.");
        }

        var sections = _listeners.Where(l => l.HasTls).Select(l => l.Source).Distinct().ToArray();
        if (sections is not [var first, ..])
        {
            yield break;
        }

        var key = ImportedFile.PathOf(first["keyfile"], _machine, _notes)!;
        yield return new(
            "mqtt.certificate", ImportedFile.PathOf(first["certfile"], _machine, _notes, key)!);
        yield return new("mqtt.certificate-key", key);

        var versions = sections.Select(section => section["tls_version"]).OfType<MosquittoLine>()
            .ToLookup(line => line.ToChoice("tlsv1.3", "tlsv1.2", "tlsv1.1", "tlsv1"));
        foreach (var line in versions["tlsv1.1"].Concat(versions["tlsv1"]))
        {
            _notes.Drop(line, "The node needs TLS 1.2 or later.");
        }

        if (versions["tlsv1.3"].ToArray() is [var strictest, ..] all)
        {
            yield return new("mqtt.tls-version", "1.3");
            if (all.Length < sections.Length)
            {
                _notes.Remark(strictest, "The node requires TLS 1.3 at all addresses with TLS.");
            }
        }
    }

    private void NoteDroppedSettings()
    {
        foreach (var line in _source.Unused)
        {
            _notes.Drop(line, line.Name is "include_dir"
                ? "Mosquitto ignores it in an included file."
                : "It belongs to no listener, because no listener precedes it in its file.");
        }

        foreach (var line in _source.Lines.Except(_source.Unused))
        {
            var setting = MosquittoSettings.Of(line);
            if (!setting.Restricts && setting.ReasonFor(line) is { } reason)
            {
                _notes.Drop(line, reason);
            }
        }
    }

    private void NoteDefaults()
    {
        if (_source.IsLocalOnly)
        {
            _notes.Remark(null,
                "There is no listener, so the node serves only this machine, as Mosquitto 2 does. "
                + "Mosquitto 1.6 serves all addresses. For that, add the line: listener 1883");
        }

        if (_source.Listeners is [var first, _, ..] && first.Start is { } start
            && start.Name is not ("listener" or "port" or "bind_address"))
        {
            _notes.Remark(start,
                "No listener precedes this line in its file, so it belongs to an additional "
                + "listener on port 1883.");
        }

        if (_listeners.Exists(listener => !listener.Access.AllowAnonymous
            && listener.Access.ClientCertificate is null or "required"
            && _source.SecurityOf(listener.Source)["allow_anonymous"] is null
            && listener.Source["listener_allow_anonymous"] is null))
        {
            _notes.Remark(null,
                "Where allow_anonymous is not set, the node refuses anonymous clients. That is "
                + "the stricter of the defaults of Mosquitto's versions.");
        }
    }

    private void NoteOrigins()
    {
        foreach (var listener in _listeners.Where(listener => listener.Scheme is "ws" or "wss"))
        {
            if (listener.Access is not
                { AllowAnonymous: false, ClientCertificate: null or "required" })
            {
                _notes.Remark(listener.Source["protocol"],
                    "Web pages that are not on loopback need an entry in mqtt.origins, unless the "
                    + "password file verifies them.");
            }
        }
    }

    private sealed record AccessKey(string Name, Func<ImportedAccess, object?> ValueIn);
}
