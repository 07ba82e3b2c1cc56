import{e as o,f as r}from"./chunk-76RL7D4X.js";import"./chunk-G3G6B2GF.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
