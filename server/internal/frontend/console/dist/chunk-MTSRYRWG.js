import{e as o,f as r}from"./chunk-D4INHMVW.js";import"./chunk-K4VRG6FG.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
