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
            new("member-secret-file", "./gossip-data/members.secret",
                "Only nodes with this secret can replicate the messages. The first node creates "
                + "the file; copy it to the others."),
            .. MapTokens(),
            new("mqtt.listen", _listeners.Select(MapAddress).ToArray()),
            .. from key in AccessKeys
               let value = CommonValueOf(key)
               where value is not null
               select new ImportedSetting($"mqtt.{key.Name}", value),
            .. MapPlaintext(),
            .. new TlsMapping(_machine, _notes)
                .Map([.. _listeners.Where(l => l.HasTls).Select(l => l.Source).Distinct()]),
            new("mqtt.reload-on-sighup", true,
                "As with Mosquitto, SIGHUP reloads the files instead of stopping the node."),
            new("mqtt.log-connections", _source.Broker["connection_messages"]?.ToSwitch() ?? true),
            .. limits.Map(_listeners.Select(listener => listener.Source).Distinct()),
        ];
        NoteDroppedSettings();
        NoteDefaults();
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

    private string MapAddress(ImportedListener listener)
    {
        var query = string.Join('&',
            from key in AccessKeys
            let value = key.ValueIn(listener.Access)
            where value is not null && CommonValueOf(key) is null
            select $"{key.Name}={Uri.EscapeDataString(value as string ?? "true")}");
        var overrides = query is "" ? AddressQuery.Empty
            : AddressQuery.TryParse(query) ?? throw new UnreachableException();
        var address = new ListenAddress(listener.Scheme, listener.EndPoint)
        {
            Query = overrides with
            {
                CheckOrigin = listener.NeedsAnyOrigin ? false : null,
                ExtraCiphers = listener.ExtraCiphers,
            },
        };
        foreach (var risk in address.DescribeRisks())
        {
            _notes.Warn(listener.Source["listener"], $"{risk} Mosquitto is just as open.");
        }

        return $"{address}";
    }

    private IEnumerable<ImportedSetting> MapPlaintext()
    {
        if (_listeners.Exists(listener => listener is { HasTls: false, IsLoopback: false }))
        {
            yield return new("mqtt.allow-plaintext", true,
                "As with Mosquitto, passwords and messages travel unencrypted without TLS.");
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
            if (setting.Restricts || setting.ReasonFor(line) is not { } reason)
            {
                continue;
            }

            if (setting.IsMissed)
            {
                _notes.ReportLoss(line, reason);
            }
            else
            {
                _notes.Drop(line, reason);
            }
        }
    }

    private void NoteDefaults()
    {
        if (_machine.Paths.Mounts is not [] && _listeners.Exists(listener => !listener.IsLoopback))
        {
            _notes.Warn(null,
                "The addresses are those inside the container. If it publishes other ports, or "
                + "does not publish one to every network, change mqtt.listen accordingly.");
        }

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

    private sealed record AccessKey(string Name, Func<ImportedAccess, object?> ValueIn);
}
