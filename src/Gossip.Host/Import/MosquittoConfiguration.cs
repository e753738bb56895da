using Gossip.Host.Output;

namespace Gossip.Host.Import;

/// <summary>Assigns each setting to the broker or to a listener, as Mosquitto does.</summary>
internal sealed class MosquittoConfiguration
{
    private readonly Func<MosquittoLine, IEnumerable<IReadOnlyList<MosquittoLine>>> _include;
    private readonly List<MosquittoSection> _declared = [];
    private readonly MosquittoSection _default = new();
    private bool _hasSecurity;

    /// <param name="file">The path of the main file.</param>
    /// <param name="lines">Its settings.</param>
    /// <param name="include">Returns the settings of each file of an include_dir.</param>
    /// <exception cref="CommandException">usage: a setting is invalid.</exception>
    public MosquittoConfiguration(
        string file, IReadOnlyList<MosquittoLine> lines,
        Func<MosquittoLine, IEnumerable<IReadOnlyList<MosquittoLine>>> include)
    {
        File = file;
        _include = include;
        AddFile(lines, isMain: true);
        if (!HasDefaultListener)
        {
            Unused.AddRange(_default.Lines);
        }
    }

    public string File { get; }

    /// <summary>All settings, in the order in which Mosquitto reads them.</summary>
    public List<MosquittoLine> Lines { get; } = [];

    /// <summary>The settings that have no effect in Mosquitto, because of where they are.</summary>
    public List<MosquittoLine> Unused { get; } = [];

    /// <summary>The settings that Mosquitto 2.0 and 2.1 assign to different listeners.</summary>
    public List<MosquittoLine> Ambiguous { get; } = [];

    public MosquittoSection Broker { get; } = new();

    public IReadOnlyList<MosquittoSection> Listeners =>
        HasDefaultListener ? [_default, .. _declared] : _declared;

    /// <summary>Without any listener, Mosquitto 2 serves only its own machine.</summary>
    public bool IsLocalOnly =>
        _declared.Count == 0 && (_default["port"] ?? _default["bind_address"]) is null;

    private bool IsPerListener => Broker.IsOn("per_listener_settings");

    private bool HasDefaultListener => _declared.Count == 0
        || _default.Lines.Exists(line => line == _default[line.Name] && OpensDefaultListener(line));

    /// <summary>Returns the section with a listener's passwords, rights and plugins.</summary>
    public MosquittoSection SecurityOf(MosquittoSection listener) =>
        IsPerListener ? listener : Broker;

    /// <summary>With such a line, Mosquitto opens port 1883 even beside other listeners.</summary>
    private static bool OpensDefaultListener(MosquittoLine line) => line.Name switch
    {
        "port" or "bind_address" or "bind_interface" or "socket_domain" or "mount_point"
            or "cafile" or "capath" or "certfile" or "keyfile" or "crlfile" or "ciphers"
            or "ciphers_tls1.3" or "dhparamfile" or "tls_engine" or "tls_engine_kpass_sha1"
            or "psk_hint" or "psk_file" or "password_file" or "plugin" or "auth_plugin" => true,
        "require_certificate" or "use_identity_as_username" or "use_subject_as_username"
            or "use_username_as_clientid" => line.ToSwitch(),
        "allow_zero_length_clientid" => !line.ToSwitch(),
        "max_qos" or "maximum_qos" => line.ToNumber(0, 2) != 2,
        "max_connections" => line.ToNumber(int.MinValue) >= 0,
        "protocol" => line.Word is "websockets",
        "tls_keyform" => line.Word is "engine",
        _ => false,
    };

    /// <summary>Each file begins at the default listener, also an included one.</summary>
    private void AddFile(IReadOnlyList<MosquittoLine> lines, bool isMain)
    {
        var current = _default;
        var followsPort = false;
        foreach (var line in lines)
        {
            if (line.Name is "listener")
            {
                current = new();
                followsPort = false;
                _declared.Add(current);
            }

            var section = SectionOf(line, current);
            Lines.Add(line);
            section.Lines.Add(line);
            followsPort |= section == _default && current != _default;
            if (followsPort && section == current)
            {
                Ambiguous.Add(line);
            }

            if (line.Name is "include_dir")
            {
                Include(line, isMain);
            }
        }
    }

    private void Include(MosquittoLine line, bool isMain)
    {
        if (!isMain)
        {
            Unused.Add(line);
            return;
        }

        foreach (var included in _include(line))
        {
            AddFile(included, isMain: false);
        }
    }

    private MosquittoSection SectionOf(MosquittoLine line, MosquittoSection current)
    {
        if (line.Name is "per_listener_settings" && line.ToSwitch() != IsPerListener
            && _hasSecurity)
        {
            throw line.Error(
                "per_listener_settings must come before all settings for passwords, rights and "
                + "anonymous clients.");
        }

        var scope = MosquittoSettings.Of(line).Scope;
        _hasSecurity |= scope == SettingScope.Security;
        return scope switch
        {
            SettingScope.Listener => current,
            SettingScope.DefaultListener => _default,
            SettingScope.Security => SecurityOf(current),
            _ => Broker,
        };
    }
}
