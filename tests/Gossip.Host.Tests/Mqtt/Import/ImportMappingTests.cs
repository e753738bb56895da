using Gossip.Host.Contracts;
using Gossip.Host.Import;
using Gossip.Host.Output;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>Checks which settings a node gets for those of Mosquitto.</summary>
[Row("G37")]
[Slow]
public sealed class ImportMappingTests
{
    private const string Open = "allow_anonymous true;";
    private const string Tls = "certfile /s.crt;keyfile /s.key;";

    [Theory]
    [InlineData("", "mqtt://127.0.0.1:1883 mqtt://[::1]:1883")]
    [InlineData("listener 1884", "mqtt://[::]:1884")]
    [InlineData("listener 1884 # plain", "mqtt://[::]:1884")]
    [InlineData("listener 1884;socket_domain ipv4", "mqtt://0.0.0.0:1884")]
    [InlineData("listener 1884 0.0.0.0;listener 1884 ::", "mqtt://[::]:1884")]
    [InlineData("listener 1884 localhost;socket_domain ipv6", "mqtt://[::1]:1884")]
    [InlineData("bind_address broker.example.org", "mqtt://192.0.2.7:1883")]
    [InlineData("port 1;listener 2 ::1;protocol websockets", "mqtt://[::]:1 ws://[::1]:2")]
    [InlineData("listener 2 ::1;port 1", "mqtt://[::]:1 mqtt://[::1]:2")]
    [InlineData("listener 1 ::1;protocol websockets;" + Tls, "wss://[::1]:1")]
    [InlineData(Tls + "listener 1 ::1", "mqtts://[::]:1883 mqtt://[::1]:1")]
    [InlineData("max_connections -1;listener 1 ::1", "mqtt://[::1]:1")]
    [InlineData("max_connections 0;listener 1 ::1", "mqtt://[::]:1883 mqtt://[::1]:1")]
    [InlineData("max_qos 1;listener 1 ::1", "mqtt://[::]:1883 mqtt://[::1]:1")]
    [InlineData("max_qos 1;max_qos 2;listener 1 ::1", "mqtt://[::1]:1")]
    [InlineData("allow_zero_length_clientid false;listener 1 ::1", "mqtt://[::1]:1")]
    public void The_node_listens_where_Mosquitto_does(string text, string addresses)
    {
        var imported = new ImportRun { HasIPv6 = true }.Import(Open + text);

        Assert.Equal(
            addresses.Split(' '), ImportRun.AddressesOf(imported).Select(at => at.Split('?')[0]));
        Assert.True(imported.IsComplete);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("password_file /p", false)]
    [InlineData("password_file /p;allow_anonymous true", true)]
    [InlineData("listener 1;password_file /p", false)]
    [InlineData("listener 1;allow_anonymous 1", true)]
    [InlineData("password_file /p;" + Open + "listener 1;allow_anonymous false", false)]
    [InlineData("password_file /p;" + Open + "listener 1;listener_allow_anonymous false", false)]
    [InlineData("password_file /p;" + Open + "listener 1;use_username_as_clientid true", false)]
    public void Anonymous_clients_are_admitted_only_if_every_version_admits_them(
        string text, bool areAdmitted)
    {
        var mqtt = ImportRun.Read(ImportWriter.Write(ImportRun.Of(text))).Mqtt;

        Assert.Single(mqtt.Listen);
        Assert.Equal(areAdmitted, mqtt.AllowAnonymous);
    }

    [Theory]
    [InlineData("plugin /dynamic_security.so;plugin_opt_config_file /d.json", "plugin")]
    [InlineData("auth_plugin /a.so", "auth_plugin")]
    [InlineData("plugin_use dynsec", "plugin_use")]
    [InlineData("psk_hint h;psk_file /k", "psk_hint")]
    [InlineData("mount_point site/", "mount_point")]
    [InlineData("bind_interface eth0", "bind_interface")]
    [InlineData("websockets_origin https://example.org", "websockets_origin")]
    [InlineData("enable_proxy_protocol 2", "enable_proxy_protocol")]
    [InlineData("certfile /s.crt", "certfile")]
    [InlineData("certfile /other.crt;keyfile /other.key", "certfile")]
    [InlineData(Tls + "require_certificate true", "require_certificate")]
    [InlineData(Tls + "cafile /ca;use_identity_as_username true", "use_identity_as_username")]
    [InlineData(Tls + "require_certificate true;capath /unlinked", "capath")]
    [InlineData("password_file /p;acl_file /ids;use_username_as_clientid true",
        "use_username_as_clientid")]
    [InlineData("allow_anonymous false", "allow_anonymous")]
    [InlineData("socket_domain ipv6", "listener")]
    public void A_listener_that_would_be_more_open_is_left_out(string text, string setting)
    {
        var run = new ImportRun { HasIPv6 = true };
        run.Files["/ids"] = "pattern write sensors/%c";
        run.Files["/unlinked/ca.pem"] = "";

        var imported = run.Import(
            $"per_listener_settings true;listener 1 ::1;{Open}{Tls}listener 2;{Open}{text}");

        Assert.Equal(["mqtts://[::1]:1?extra-ciphers=legacy"], ImportRun.AddressesOf(imported));
        Assert.Equal(setting, imported.Notes.Single(n => n.Kind == ImportNoteKind.LeftOut).Setting);
        Assert.False(imported.IsComplete);
    }

    [Theory]
    [InlineData(Open + "listener 1;listener 2;plugin /p.so", "4 plugin")]
    [InlineData(Open + "listener 1;global_plugin /p.so", "3 global_plugin")]
    [InlineData(Open + "clientid_prefixes secure-;listener 1", "2 clientid_prefixes")]
    [InlineData(Open + "listener 1;listener 2;pasword_file /p", "4 pasword_file")]
    [InlineData(Open + "listener 0 /run/mosquitto.sock", "2 listener")]
    [InlineData(Open + "listener 1 unknown.example.org", "2 listener")]
    [InlineData(Open + "listener 1;port 2;max_connections 5", "4 max_connections")]
    [InlineData("listener 1 127.0.0.1", "1 listener")]
    [InlineData("allow_anonymous false", "1 allow_anonymous")]
    [InlineData("per_listener_settings true;" + Open + "listener 1", "3 listener")]
    public void Nothing_listens_if_no_listener_can_be_carried_over(string text, string cause)
    {
        var imported = ImportRun.Of(text);

        Assert.Empty(ImportRun.AddressesOf(imported));
        Assert.Equal([cause], ImportRun.NotesOf(imported, ImportNoteKind.LeftOut));
    }

    [Fact]
    public void Settings_that_differ_between_listeners_are_in_their_addresses()
    {
        var imported = ImportRun.Of($"""
            per_listener_settings true
            listener 1;acl_file /acl;password_file a&b
            listener 2;acl_file /acl;{Open}
            listener 3;acl_file /acl;{Tls}tls_version tlsv1.3
            cafile /ca;crlfile /crl;require_certificate true;use_subject_as_username true
            """);
        var settings = imported.Settings.ToDictionary(s => s.Key, s => s.Value);

        Assert.Equal(
            [
                "mqtt://0.0.0.0:1?password-file=/work%20dir/a%26b&acl-file=/acl",
                "mqtt://0.0.0.0:2?acl-file=/acl&allow-anonymous=true",
                "mqtts://0.0.0.0:3?acl-file=/acl&client-certificate=subject&client-authority=/ca"
                    + "&client-revocations=/crl",
            ],
            ImportRun.AddressesOf(imported));
        Assert.Equal("1.3", settings["mqtt.tls-version"]);
        Assert.DoesNotContain(imported.Notes, note => note.Setting is "cafile");
    }

    [Theory]
    [InlineData(Open + "protocol websockets", "check-origin=false")]
    [InlineData("password_file /p;protocol websockets", null)]
    [InlineData(Open + Tls, "extra-ciphers=legacy")]
    [InlineData(Open + Tls + "tls_version tlsv1.3", null)]
    [InlineData(Open + Tls + "ciphers TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", null)]
    [InlineData(Open + Tls + "ciphers TLS_RSA_WITH_NULL_SHA:TLS_RSA_WITH_AES_128_CCM_8",
        "extra-ciphers=TLS_RSA_WITH_AES_128_CCM_8")]
    public void An_address_is_weakened_only_as_far_as_needed_and_with_a_warning(
        string text, string? query)
    {
        var imported = ImportRun.Of($"listener 1;{text}");

        Assert.Equal(query, ImportRun.AddressesOf(imported)[0].Split('?').ElementAtOrDefault(1));
        Assert.Equal(query is not null, imported.Has(ImportNoteKind.Warning));
        Assert.True(imported.IsComplete);
    }

    [Theory]
    [InlineData("connection cloud;address a:1;topic # both;bridge_cafile /ca", "connection")]
    [InlineData("listener 9883;protocol http_api", "listener")]
    [InlineData("protocol websockets;http_dir /www", "http_dir")]
    [InlineData("queue_qos0_messages true", "queue_qos0_messages")]
    [InlineData("upgrade_outgoing_qos true", "upgrade_outgoing_qos")]
    [InlineData("password_file /p;use_username_as_clientid true", "use_username_as_clientid")]
    [InlineData("message_size_limit 10000000", "message_size_limit")]
    [InlineData("max_packet_size 10000000", "max_packet_size")]
    [InlineData(Tls + "tls_version tlsv1.1", "tls_version")]
    [InlineData(Tls + "listener 2;" + Tls + "tls_version tlsv1.3", "tls_version")]
    [InlineData(Tls + "ciphers unreadable", "ciphers")]
    [InlineData(Tls + "ciphers TLS_DHE_RSA_WITH_AES_128_CBC_SHA", "ciphers")]
    [InlineData(Tls + "require_certificate true;cafile /ca;capath /more", "capath")]
    [InlineData(Tls + "require_certificate true;cafile /ca;disable_client_cert_date_checks true",
        "disable_client_cert_date_checks")]
    public void What_stops_working_comes_first_and_fails_the_import(string text, string setting)
    {
        var run = new ImportRun { Files = { ["/more/0123abcd.0"] = "" } };

        var imported = run.Import($"log_dest stdout;{Open}listener 1;{text}");

        Assert.False(imported.IsComplete);
        Assert.Equal(setting, imported.Notes[0].Setting);
        Assert.Single(ImportRun.NotesOf(imported, ImportNoteKind.StopsWorking));
        Assert.Equal(["1 log_dest"], ImportRun.NotesOf(imported, ImportNoteKind.Dropped));
    }

    [Theory]
    [InlineData(Open + "acl_file /a;listener 2;" + Open + "acl_file /b")]
    [InlineData("password_file /p;acl_file /a;listener 2;password_file /p")]
    [InlineData(Open + Tls + "cafile /ca;require_certificate true")]
    [InlineData("password_file /p;" + Tls + "cafile /ca;require_certificate true")]
    [InlineData(Tls + "cafile /ca;require_certificate true;use_identity_as_username true")]
    public void The_global_settings_admit_nobody_if_an_address_has_its_own_files(string text)
    {
        var imported = ImportRun.Of($"per_listener_settings true;listener 1;{text}");
        var settings = ImportRun.Read(ImportWriter.Write(imported));

        Assert.True(imported.IsComplete);
        Assert.Equal((false, null), (settings.Mqtt.AllowAnonymous, settings.Mqtt.PasswordFile));
        Assert.DoesNotContain(imported.Settings, s => s.Key is "mqtt.client-certificate");
        Assert.NotNull(settings.Http.Tokens);
    }

    [Theory]
    [InlineData("require_certificate true")]
    [InlineData("use_identity_as_username true")]
    [InlineData("use_subject_as_username true")]
    [InlineData("use_username_as_clientid true")]
    [InlineData("allow_zero_length_clientid false")]
    public void A_setting_before_the_first_listener_can_open_the_default_one(string line)
    {
        var lines = MosquittoParser.Parse("m", $"per_listener_settings true\n{line}\nlistener 1");

        var listeners = new MosquittoConfiguration("m", lines, _ => []).Listeners;

        Assert.Equal([1883, 1], listeners.Select(AddressMapping.PortOf));
    }

    [Theory]
    [InlineData("retain_available false")]
    [InlineData("max_qos 0")]
    [InlineData("accept_protocol_versions 5")]
    [InlineData("allow_zero_length_clientid false")]
    public void A_limit_on_a_protocol_feature_is_only_listed(string line)
    {
        var imported = ImportRun.Of($"{Open}listener 1;{line}");

        Assert.True(imported.IsComplete);
        Assert.Single(ImportRun.NotesOf(imported, ImportNoteKind.Dropped));
    }

    [Theory]
    [InlineData("upgrade_outgoing_qos false")]
    [InlineData("use_username_as_clientid false")]
    [InlineData("message_size_limit 921600")]
    [InlineData("message_size_limit 10000000;max_packet_size 5000")]
    public void A_value_with_which_no_message_is_lost_does_not_fail_the_import(string text) =>
        Assert.True(ImportRun.Of($"{Open}listener 1;{text}").IsComplete);

    [Theory]
    [InlineData("", "20,000 connections", true)]
    [InlineData("max_connections 5", "20,000 connections", false)]
    [InlineData("", "128 shared subscriptions", true)]
    [InlineData("", "900 KiB", true)]
    [InlineData("message_size_limit 8192", "900 KiB", false)]
    [InlineData("", "2,000 subscriptions", true)]
    public void Limits_that_Mosquitto_lacks_are_noted(string text, string limit, bool isNoted)
    {
        var notes = ImportRun.Of(text).Notes;

        Assert.Equal(isNoted, notes.Any(n => n.Reason.Contains(limit, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("", "http.tokens", null)]
    [InlineData("password_file /p", "http.tokens", "./gossip-data/api.tokens")]
    [InlineData("", "mqtt.log-connections", "True")]
    [InlineData("connection_messages false", "mqtt.log-connections", "False")]
    [InlineData("", "mqtt.session-expiry-max", "3650 d")]
    [InlineData("persistent_client_expiration 2m", "mqtt.session-expiry-max", "60 d")]
    [InlineData("persistent_client_expiration 99y", "mqtt.session-expiry-max", "2147483647 s")]
    [InlineData("message_size_limit 0", "mqtt.payload-bytes-max", null)]
    [InlineData("message_size_limit 500000", "mqtt.payload-bytes-max", "500000")]
    [InlineData("message_size_limit 5000;max_packet_size 900", "mqtt.payload-bytes-max", "900")]
    [InlineData("max_keepalive 120", "mqtt.keep-alive-max", "120 s")]
    [InlineData("max_keepalive 65535", "mqtt.keep-alive-max", null)]
    [InlineData("max_queued_bytes 1000000", "mqtt.queue-bytes-max", "245760")]
    [InlineData("listener 1;max_connections 5;listener 2", "mqtt.connections-max", null)]
    [InlineData("port 1;max_connections 5;listener 2;max_connections 7", "mqtt.connections-max",
        "12")]
    [InlineData("max_connections 5;global_max_clients 3", "mqtt.connections-max", "3")]
    public void Limits_are_carried_over(string text, string key, string? value) => Assert.Equal(
        value, ImportRun.Of(Open + text).Settings.SingleOrDefault(s => s.Key == key)?.Value
            .ToString());

    [Fact]
    public void Each_setting_that_is_not_carried_over_is_listed_without_its_value()
    {
        var imported = ImportRun.Of($"""
            {Open}persistence true;pid_file /p;max_topic_alias 1
            listener 1;crlfile /crl;max_qos 2
            connection cloud;remote_password hunter2;bridge_psk hunter2;auth_opt_pass hunter2
            """);

        Assert.Equal(
            ["3 pid_file", "4 max_topic_alias", "6 crlfile", "11 auth_opt_pass"],
            ImportRun.NotesOf(imported, ImportNoteKind.Dropped));
        Assert.DoesNotContain("hunter2", ImportWriter.Write(imported), StringComparison.Ordinal);
        Assert.Equal(["8 connection"], ImportRun.NotesOf(imported, ImportNoteKind.StopsWorking));
    }

    [Theory]
    [InlineData("listener")]
    [InlineData("listener 70000")]
    [InlineData("port http")]
    [InlineData("allow_anonymous yes")]
    [InlineData("protocol ws")]
    [InlineData("persistent_client_expiration 14")]
    [InlineData("message_size_limit 1MB")]
    [InlineData("per_listener_settings true")]
    [InlineData("pump-7:$7$101$hunter2")]
    [InlineData("port 1\rremote_password hunter2")]
    [InlineData("acl_file acl\rremote_password hunter2")]
    public void An_invalid_line_is_reported_with_its_number(string line)
    {
        var error = Assert.Throws<CommandException>(() => ImportRun.Of($"{Open}# Note;;{line}"));

        Assert.StartsWith("m.conf, line 4: ", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Message, StringComparison.Ordinal);
    }

    [ShellFact("true")]
    public void A_path_stays_text_in_values_and_comments()
    {
        const string Name = "a\"\\ ${HOME} # \u001b[2J\u2028\té }";

        // Such a path is a likely mistake, unless its file exists.
        var folder = Directory.CreateTempSubdirectory("gossip-");
        var path = Path.Combine(folder.FullName, Name);
        File.WriteAllText(path, "");

        var text = ImportWriter.Write(ImportRun.Of($"password_file {path}"));
        var settings = ImportRun.Read(text);
        folder.Delete(recursive: true);

        Assert.Equal(path, settings.Mqtt.PasswordFile);
        Assert.DoesNotContain(text, c => c is '\u001b' or '\u2028');
    }
}
