using System.Text.Json;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>Runs <c>gossip mqtt import</c> on real files.</summary>
[Row("G37")]
[Slow]
public sealed class ImportCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-import-").FullName;

    [Fact]
    public async Task The_layout_of_Debian_is_imported_in_the_order_of_Mosquitto()
    {
        var main = Write("mosquitto.conf", $"""
            pid_file /run/mosquitto/mosquitto.pid
            persistence true
            include_dir {_folder}/conf.d
            """);
        Write("conf.d/b.conf", "listener 4 127.0.0.1\ninclude_dir /missing");
        Write("conf.d/B.conf", "listener 3 127.0.0.1");
        Write("conf.d/a.conf", "listener 2 127.0.0.1\nallow_anonymous true");
        Write("conf.d/10.conf", "listener 1 127.0.0.1");
        Write("conf.d/c.conf", "max_topic_alias 1");
        Write("conf.d/README", "This is no setting.");
        var output = Path.Combine(_folder, "node.conf");

        var (code, printed, notes) = await ImportAsync(main, "--output", output);

        Assert.Equal((0, ""), (code, printed));
        Assert.Equal(0, (await InProcess.RunAsync("check", output)).Code);
        var text = await File.ReadAllTextAsync(output);
        Assert.Equal([1, 2, 3, 4], ImportRun.Read(text).Mqtt.Listen.Select(a => a.EndPoint.Port));
        string[] dropped =
        [
            "mosquitto.conf, line 1: pid_file: ", "b.conf, line 2: include_dir: ",
            "c.conf, line 1: max_topic_alias: It belongs to no",
        ];
        Assert.All(dropped, note => Assert.Contains(note, notes, StringComparison.Ordinal));
        Assert.Contains($"# - {main}, line 1:", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_result_is_the_same_however_the_file_was_saved()
    {
        const string Text = "# Küche\n\n  listener\t1884  127.0.0.1 \nallow_anonymous true\n";
        var path = Write("mosquitto.conf", Text);
        var expected = await ImportAsync(path);

        Assert.Contains("\"mqtt://127.0.0.1:1884\"", expected.Output, StringComparison.Ordinal);
        foreach (var bytes in SavedForms.Of(Text))
        {
            await File.WriteAllBytesAsync(path, bytes);
            Assert.Equal(expected, await ImportAsync(path));
        }
    }

    [Fact]
    public async Task An_existing_file_is_not_replaced()
    {
        var path = Write("mosquitto.conf", "persistence true");

        var (code, _, error) = await ImportAsync(path, "--output", path);

        Assert.Equal((1, "persistence true"), (code, await File.ReadAllTextAsync(path)));
        Assert.Contains("already exists", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_listener_that_is_left_out_fails_the_command_also_with_JSON()
    {
        var path = Write("mosquitto.conf", "listener 1884 127.0.0.1\nplugin /security.so");

        var text = await ImportAsync(path);
        var json = await ImportAsync(path, "--json");

        Assert.Equal((1, 1), (text.Code, json.Code));
        Assert.Contains(
            "line 2: plugin: The listener on port 1884 is left out.", text.Error,
            StringComparison.Ordinal);
        var result = JsonElement.Parse(json.Output);
        var note = result.GetProperty("notes")[0];
        Assert.False(result.GetProperty("complete").GetBoolean());
        Assert.Equal(text.Output, result.GetProperty("configuration").GetString());
        Assert.Equal(
            ["left-out", path, "2", "plugin"],
            "kind file line setting".Split(' ').Select(name => $"{note.GetProperty(name)}"));
    }

    [Fact]
    public async Task A_missing_directory_is_reported_with_its_line()
    {
        var path = Write("mosquitto.conf", $"\ninclude_dir {_folder}/missing");

        var (code, output, error) = await ImportAsync(path);

        Assert.Equal((2, ""), (code, output));
        Assert.StartsWith($"gossip: {path}, line 2: ", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_lines_of_the_password_and_ACL_files_are_reported()
    {
        var passwords = Write("passwords", "# Devices\npump-7");
        var acl = Write("acl", "user pump-7\n\ntopik a");
        var path = Write("mosquitto.conf", $"password_file {passwords}\nacl_file {acl}");

        var (code, _, error) = await ImportAsync(path);

        Assert.Equal(1, code);
        Assert.Contains($"{passwords}, line 2: ", error, StringComparison.Ordinal);
        Assert.Contains($"{acl}, line 3: ", error, StringComparison.Ordinal);
    }

    [ShellFact("command -v chmod")]
    public async Task A_key_that_others_can_read_is_reported_with_the_remedy()
    {
        var (certificate, key) = MqttRig.WriteCertificate(_folder);
        var path = Write("mosquitto.conf", $"certfile {certificate}\nkeyfile {key}");
        using var shell = new Shell();
        await shell.RunAsync($"chmod 660 '{key}'");

        var (code, _, error) = await ImportAsync(path, "--output", $"{_folder}/node.conf");

        Assert.Equal(1, code);
        Assert.Matches("line 2: keyfile: .* mqtt.certificate-key .* install -m 600 ", error);
        Assert.DoesNotMatch("chmod|gossip seed|line 1: certfile", error);
    }

    [Theory]
    [InlineData("certfile", "text")]
    [InlineData("certfile", "authority")]
    [InlineData("crlfile", "text")]
    [InlineData("crlfile", "foreign list")]
    public async Task A_wrong_certificate_or_revocation_list_fails_the_command(
        string setting, string content)
    {
        var (certificate, key) = MqttRig.WriteCertificate(_folder);
        var authority = new DeviceCertificates("CN=Devices");
        Write("authority", authority.AuthorityPem);
        Write("text", "This is no PEM file.");
        Write("foreign list", new DeviceCertificates("CN=Devices").RevocationsPem);
        var path = Write("mosquitto.conf", $"""
            certfile {certificate}
            keyfile {key}
            cafile {_folder}/authority
            crlfile {Write("list", authority.RevocationsPem)}
            require_certificate true
            {setting} {_folder}/{content}
            """);

        var (code, output, _) = await ImportAsync(path, "--json");

        var note = JsonElement.Parse(output).GetProperty("notes").EnumerateArray()
            .Single(each => $"{each.GetProperty("kind")}" is "unusable-file");
        Assert.Equal((1, setting), (code, $"{note.GetProperty("setting")}"));
    }

    [Fact]
    public async Task A_node_with_restricted_access_does_not_start_without_a_token()
    {
        var path = Write("mosquitto.conf", $"acl_file {Write("acl", "topic read #")}");

        var (code, text, notes) = await ImportAsync(path);
        var config = Write(
            "node.conf", text.Replace("./gossip-data", _folder, StringComparison.Ordinal));
        var start = await InProcess.RunAsync(
            "seed", "--config", config, "--data", $"{_folder}/data", "--listen", "127.0.0.1:0",
            "--api", "127.0.0.1:0", "--mqtt", "127.0.0.1:0");

        Assert.Equal((0, 1), (code, start.Code));
        Assert.Contains("run: gossip token create --name", notes, StringComparison.Ordinal);
        Assert.Contains("create it with: gossip token", start.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_paths_of_a_container_are_found_through_its_root_and_its_volumes()
    {
        var path = Write("mosquitto.conf", "include_dir /mosquitto/config/conf.d");
        Write("config/conf.d/a.conf", """
            password_file /mosquitto/config/users
            acl_file mosquitto/config-2/acl
            """);
        var (users, acl) = (Write("config/users", ""), Write("root/mosquitto/config-2/acl", ""));

        var outside = await ImportAsync(path);
        var (code, text, _) = await ImportAsync(
            path, "--root", $"{_folder}/root",
            "--volume", $"{_folder}/config:/mosquitto/config/:ro");

        Assert.Contains("--root or --volume", outside.Error, StringComparison.Ordinal);
        var mqtt = ImportRun.Read(text).Mqtt;
        Assert.Equal((0, users, acl), (code, mqtt.PasswordFile, mqtt.AclFile));
        Assert.Equal(2, (await ImportAsync(path, "--volume", "config")).Code);
        var partial = await ImportAsync(path, "--volume", $"{_folder}/config:/mosquitto/config");
        Assert.Contains("acl_file is in no --volume", partial.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_bridge_is_reported_first_and_fails_the_command()
    {
        var path = Write("mosquitto.conf", "log_dest stdout\nconnection cloud\naddress cloud:1883");

        var (code, _, notes) = await ImportAsync(path, "--output", $"{_folder}/node.conf");

        Assert.Equal(1, code);
        Assert.Matches("^.*What stops working:\n.*line 2: connection: ", notes);
        Assert.DoesNotMatch("line 3|gossip seed", notes);
    }

    [Fact]
    public async Task A_file_above_its_limit_is_refused()
    {
        var database = Write("mosquitto.db", "");
        await using (var file = File.OpenWrite(database))
        {
            file.SetLength(400 << 20);
        }

        var main = await ImportAsync(database);
        var named = await ImportAsync(Write("mosquitto.conf", $"acl_file {database}"));

        Assert.Equal((2, 1), (main.Code, named.Code));
        Assert.Contains("larger than 4 MiB", main.Error, StringComparison.Ordinal);
        Assert.Contains("larger than 64 MiB", named.Error, StringComparison.Ordinal);
    }

    [ShellFact("command -v openssl")]
    public async Task An_open_directory_and_unsupported_keys_are_named_as_the_causes()
    {
        using var shell = new Shell();
        await shell.RunAsync("""
            openssl req -x509 -nodes -subj /CN=server -newkey ed25519 -keyout key -out certificate
            openssl req -x509 -nodes -subj /CN=old -newkey rsa:1024 -keyout old.key -out authority
            chmod 770 .
            """);
        var path = Write("mosquitto.conf", """
            certfile certificate
            keyfile key
            cafile authority
            require_certificate true
            """);

        var (_, _, notes) = await ImportAsync(path, "--root", shell.Folder);

        Assert.Matches("certfile: .*Ed25519", notes);
        Assert.Matches("keyfile: .*chmod go-w", notes);
        Assert.Matches("cafile: .*CN=old.*2,048", notes);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Task<(int Code, string Output, string Error)> ImportAsync(
        params string[] arguments) => InProcess.RunAsync(["mqtt", "import", .. arguments]);

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
