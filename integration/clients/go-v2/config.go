package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"rollcall/integration/clients/internal/story"
)

// runConfig runs the commands of the standard input on one configuration; see ../README.md.
func runConfig() error {
	servers, err := story.Servers()
	if err != nil {
		return err
	}
	sdk, err := clients.NewConfigClient(settings(servers, os.Getenv("HOME")))
	if err != nil {
		return err
	}
	say := func(word string, value any) { _, _ = fmt.Fprintln(os.Stdout, word, value) }
	config := vo.ConfigParam{DataId: "app.yaml", Group: "DEFAULT_GROUP", OnChange: func(_, _, _, content string) { say("changed", content) }}
	if err := sdk.ListenConfig(config); err != nil {
		return err
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var command string
		var result any
		switch command, config.Content, _ = strings.Cut(lines.Text(), " "); command {
		case "publish":
			result, err = sdk.PublishConfig(config)
		case "remove":
			result, err = sdk.DeleteConfig(config)
		default:
			result, err = sdk.GetConfig(config)
		}
		if err != nil {
			result = fmt.Sprintf("%q", err)
		}
		say("result", result)
	}
	return lines.Err()
}
